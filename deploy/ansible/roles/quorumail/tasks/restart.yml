---
# The package does not restart a node that the cluster needs, so the cluster is checked again.
- name: Drain the node
  ansible.builtin.import_tasks: drain.yml

- name: Restart the node
  ansible.builtin.systemd:
    name: quorumail
    state: restarted
    enabled: true
    daemon_reload: true
