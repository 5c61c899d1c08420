---
- name: Create the cluster
  ansible.builtin.command:
    cmd: quorumail init {{ quorumail_admin_address | quote }} --password-stdin {{ quorumail_setup_flags }}
    stdin: "{{ quorumail_admin_password }}"
  register: quorumail_setup
  changed_when: true
  failed_when: false
  no_log: true
