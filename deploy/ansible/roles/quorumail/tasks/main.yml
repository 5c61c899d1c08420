---
# Hosts take turns only under the linear strategy. The free and host_pinned strategies end the run
# when they reach a pause task, even one that is skipped.
- name: Require the linear strategy
  ansible.builtin.pause:
  when: false

- name: Check the variables
  ansible.builtin.assert:
    that:
      - quorumail_format in ['deb', 'rpm']
      - quorumail_role in ['store', 'witness', 'replica']
      - quorumail_timeout | int > 0
      - inventory_hostname in groups[quorumail_group] | default([])
    fail_msg: >-
      quorumail_package must name a .deb or .rpm file, quorumail_role must be store, witness or replica,
      quorumail_timeout must be a number of seconds, and the host must be in the group "{{ quorumail_group }}".
    quiet: true

- name: Copy the package file
  ansible.builtin.copy:
    src: "{{ quorumail_package }}"
    dest: "{{ quorumail_package_copy }}"
    mode: "0644"
  diff: false
  register: quorumail_copy

- name: Inspect the host
  ansible.builtin.import_tasks: inspect.yml

# Stopped nodes start together, because none becomes ready without a quorum.
- name: Start and enable the node
  ansible.builtin.systemd:
    name: quorumail
    state: started
    enabled: true
  when: quorumail_node.can_start and not (quorumail_node.running and quorumail_node.enabled)
  # The new package may be the fix for a node that does not start.
  ignore_errors: "{{ quorumail_node.outdated or not quorumail_node.set_up }}" # noqa: ignore-errors

- name: Check for failed hosts
  ansible.builtin.import_tasks: stop_on_failure.yml

- name: Change one host at a time
  ansible.builtin.include_tasks: turn.yml
  loop: "{{ quorumail_turns }}"
  loop_control:
    loop_var: quorumail_turn

- name: Finish the upgrade after the last host
  ansible.builtin.include_tasks: finish.yml
  when:
    - quorumail_finish_upgrade | bool
    - inventory_hostname == ansible_play_hosts_all | last
