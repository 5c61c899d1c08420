---
# The apt module installs a file with dpkg, which does not remove a conflicting mail server.
# apt-get refuses to run until an interrupted dpkg has been completed.
- name: Install the Debian package
  ansible.builtin.shell:
    cmd: dpkg --configure --pending; {{ quorumail_apt_install }}
  environment:
    DEBIAN_FRONTEND: noninteractive
    NEEDRESTART_SUSPEND: "1" # needrestart would restart a node that the cluster needs
  changed_when: true
  when: quorumail_format == 'deb' and not quorumail_node.installed

- name: Install the RPM package
  ansible.builtin.dnf:
    name: "{{ quorumail_package_copy }}"
    state: present
    allowerasing: true
    allow_downgrade: "{{ quorumail_allow_downgrade | bool }}"
    disable_gpg_check: true # "make release" does not sign the file
  when: quorumail_format == 'rpm' and not quorumail_node.installed
