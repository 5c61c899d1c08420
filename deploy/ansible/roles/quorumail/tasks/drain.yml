---
- name: Check the cluster
  ansible.builtin.import_tasks: inspect.yml
  vars:
    quorumail_inspection: Wait until the cluster can tolerate a restart of the node
    quorumail_wait_for: can-stop

# A node that an administrator has drained gets no marker, and so stays drained.
- name: Mark the upgrade as unfinished
  ansible.builtin.file:
    path: "{{ quorumail_upgrade_marker }}"
    state: touch
    mode: "0644"
  when: quorumail_node.running and not quorumail_node.drained

# The cluster rejects a drain that would cost the quorum, which also protects against concurrent runs.
- name: Drain the node
  ansible.builtin.command:
    cmd: quorumail drain --timeout={{ quorumail_timeout | int }}s
  changed_when: true
  when: quorumail_node.voters >= 3
