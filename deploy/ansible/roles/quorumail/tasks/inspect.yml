---
# Sets quorumail_node. Check mode does not copy a new package file, so the file counts as not installed.
- name: "{{ quorumail_inspection | default('Read the state of the node') }}"
  ansible.builtin.script:
    cmd: >-
      {{ quorumail_state_script }} --label={{ inventory_hostname | quote }}
      --package={{ '' if ansible_check_mode and quorumail_copy is changed else quorumail_package_copy }}
      {{ '--wait-for=' ~ quorumail_wait_for if quorumail_wait_for is defined else '' }}
    executable: python3
  register: quorumail_state
  changed_when: false
  check_mode: false

- name: Remember the state of the node
  ansible.builtin.set_fact:
    quorumail_node: "{{ quorumail_state.stdout_lines | last | from_json | combine({'role': quorumail_role}) }}"
