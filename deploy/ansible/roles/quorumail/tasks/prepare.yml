---
# Finds the reasons why an installation would fail, before any service is stopped.
- name: Downgrade only on request
  ansible.builtin.fail:
    msg: >-
      {{ quorumail_package }} is older than the installed package.
      To roll back, run the playbook with -e quorumail_allow_downgrade=true
  when: quorumail_node.downgrade and not quorumail_allow_downgrade | bool

# A host without a mirror can still install the package if it has the dependencies.
- name: Check that apt can install the package # noqa: command-instead-of-module
  ansible.builtin.shell:
    cmd: apt-get update --quiet; {{ quorumail_apt_install }} --simulate
  changed_when: true
  when: quorumail_format == 'deb' and not quorumail_node.installed
