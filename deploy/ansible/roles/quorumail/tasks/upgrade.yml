---
- name: Report the upgrade
  ansible.builtin.debug:
    msg: Would upgrade the node to {{ quorumail_package | basename }}.
  changed_when: true
  when: ansible_check_mode

- name: Install the new version
  when: not ansible_check_mode and not quorumail_node.installed
  block:
    - name: Prepare the installation
      ansible.builtin.import_tasks: prepare.yml

    - name: Drain the node
      ansible.builtin.import_tasks: drain.yml

    - name: Install the package, which normally restarts the node
      ansible.builtin.import_tasks: install.yml

    - name: Inspect the host
      ansible.builtin.import_tasks: inspect.yml

- name: Bring the node back
  when: not ansible_check_mode
  block:
    - name: Restart a node that does not run the installed version
      ansible.builtin.include_tasks: restart.yml
      when: quorumail_node.stale or not quorumail_node.running

    - name: Check the node
      ansible.builtin.import_tasks: inspect.yml
      vars:
        quorumail_inspection: Wait until the node is ready
        quorumail_wait_for: ready

    - name: Undrain the node
      ansible.builtin.command:
        cmd: quorumail undrain --timeout={{ quorumail_timeout | int }}s
      changed_when: true
      when: quorumail_node.upgrading

    - name: Check that the node runs the new version
      ansible.builtin.fail:
        msg: The node does not run the binary of the package. Check "systemctl cat quorumail" for an override.
      when: quorumail_node.outdated

    - name: Mark the upgrade as finished
      ansible.builtin.file:
        path: "{{ quorumail_upgrade_marker }}"
        state: absent
