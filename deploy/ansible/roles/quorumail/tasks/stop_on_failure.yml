---
# Ansible would otherwise continue with the remaining hosts.
- name: Stop if another host has failed
  ansible.builtin.fail:
    msg: >-
      Stopped because these hosts failed or are unreachable:
      {{ ansible_play_hosts_all | difference(ansible_play_hosts) | join(', ') }}.
      Fix the cause and run the playbook again.
  when: ansible_play_hosts | length < ansible_play_hosts_all | length
