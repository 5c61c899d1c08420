---
# The group must list every node of the cluster. See docs/ansible.md.
quorumail:
  hosts:
    node1.example.org:
    node2.example.org:
    node3.example.org:
      quorumail_role: store # or witness
  vars:
    quorumail_package: "{{ playbook_dir }}/../../bin/release/quorumail_VERSION_amd64.deb"
    quorumail_hostname: "{{ inventory_hostname }}"
    quorumail_admin_address: postmaster@example.org
    # Or keep the password in Ansible Vault.
    quorumail_admin_password: "{{ lookup('ansible.builtin.password', '~/quorumail-admin-password' | expanduser) }}"
