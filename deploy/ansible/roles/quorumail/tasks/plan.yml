---
# Sets quorumail_action for a host that is not a node yet, or fails if no action is safe.

# This includes hosts outside of --limit and of the current batch.
- name: Look for the cluster on the other hosts
  ansible.builtin.script:
    cmd: >-
      node_state.py --label={{ item | quote }}
      --data-dir={{ hostvars[item].quorumail_data_dir | default(quorumail_data_dir) | quote }}
    executable: python3
  delegate_to: "{{ item }}"
  loop: "{{ quorumail_peers }}"
  register: quorumail_survey
  ignore_unreachable: true
  failed_when: false
  changed_when: false
  check_mode: false

- name: Choose how the host becomes a node
  ansible.builtin.set_fact:
    quorumail_action: |-
      {%- if quorumail_node.creating -%} create
      {%- elif not quorumail_node.has_identity and quorumail_node_name | lower in quorumail_sponsor.members | default([]) -%} replace
      {%- elif quorumail_sponsor or (ansible_check_mode and 'create' in quorumail_peer_actions) -%} join
      {%- else -%} create
      {%- endif -%}
  vars:
    quorumail_peer_actions: >-
      {{ quorumail_peers | map('extract', hostvars) | map(attribute='quorumail_action', default='none') | list }}

- name: Replace a node only on request
  ansible.builtin.fail:
    msg: >-
      The cluster has a node named {{ quorumail_node_name }}, but this host does not have its data.
      If a disk is not mounted, mount it. If this is an additional host, give it another quorumail_name.
      If the data is lost, replace the node: run the playbook with -e quorumail_replace={{ inventory_hostname }}
  when: quorumail_action == 'replace' and inventory_hostname not in quorumail_replace.split(',')

- name: Check that a cluster may be created
  ansible.builtin.fail:
    msg: No cluster was created. {{ quorumail_obstacle }}
  when: quorumail_action == 'create' and quorumail_obstacle is truthy
  vars:
    quorumail_possible_nodes: >-
      {{ quorumail_peers | difference(quorumail_empty_peers) + ([] if quorumail_node.empty else [inventory_hostname]) }}
    quorumail_obstacle: |-
      {%- if not quorumail_node.creating and quorumail_possible_nodes -%}
      No node with a quorum was found, but these hosts are unreachable or have the data or configuration of a node:
      {{ quorumail_possible_nodes | join(', ') }}. Bring the nodes back, or see recovery.md in the manual.
      {%- elif not quorumail_node.creating and not quorumail_create_cluster | bool -%}
      No host is a node. For a new site, add -e quorumail_create_cluster=true. After a data loss, restore a backup.
      {%- elif quorumail_peers | difference(ansible_play_hosts_all) -%}
      The play must include every host of the group "{{ quorumail_group }}". Run it without --limit.
      {%- elif quorumail_role != 'store' -%}
      The first node must be a store node. List one first in the inventory.
      {%- elif not quorumail_admin_address or not quorumail_admin_password -%}
      Set quorumail_admin_address and quorumail_admin_password.
      {%- endif -%}
