---
- name: Install or upgrade Quorumail
  hosts: quorumail
  become: true
  gather_facts: false
  roles:
    - quorumail
