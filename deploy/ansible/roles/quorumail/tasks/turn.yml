---
# All hosts run this file. While one host works, the others wait at the last task.
- name: Upgrade {{ quorumail_turn }}
  ansible.builtin.include_tasks: upgrade.yml
  when: inventory_hostname == quorumail_turn and quorumail_node.set_up

- name: Set up {{ quorumail_turn }}
  ansible.builtin.include_tasks: setup.yml
  when: inventory_hostname == quorumail_turn and not quorumail_node.set_up

- name: Check for failed hosts
  ansible.builtin.import_tasks: stop_on_failure.yml
