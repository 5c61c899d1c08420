---
- name: Read the state of the upgrade
  ansible.builtin.command:
    cmd: quorumail upgrade check --json
  register: quorumail_upgrade
  changed_when: false
  check_mode: false
  when: not ansible_check_mode or (quorumail_node.running and not quorumail_node.outdated)

- name: Finish an unfinished upgrade
  when: quorumail_upgrade is skipped or (quorumail_upgrade.stdout | from_json).state != 'current'
  block:
    - name: Report the end of the upgrade
      ansible.builtin.debug:
        msg: Would finish the upgrade.
      changed_when: true
      when: ansible_check_mode

    - name: Finish the upgrade
      ansible.builtin.command:
        cmd: quorumail upgrade finish
      changed_when: true
      when: not ansible_check_mode
