---
- name: Plan the setup
  ansible.builtin.import_tasks: plan.yml

- name: Report the setup
  ansible.builtin.debug:
    msg: Would install the package and {{ quorumail_action }} the {{ 'node' if quorumail_action == 'replace' else 'cluster' }}.
  changed_when: true
  when: ansible_check_mode

- name: Set up the node
  when: not ansible_check_mode
  block:
    - name: Prepare the installation
      ansible.builtin.import_tasks: prepare.yml

    - name: Stop and disable other mail servers
      ansible.builtin.systemd:
        name: "{{ item }}"
        state: stopped
        enabled: false
      loop: "{{ quorumail_node.other_mail_servers }}"

    # An interrupted setup may have left a voter. It is upgraded below, with the usual checks.
    - name: Install the package
      ansible.builtin.import_tasks: install.yml
      when: not (quorumail_node.can_start and quorumail_node.running)

    - name: Mark the setup as unfinished
      ansible.builtin.file:
        path: "{{ quorumail_setup_marker }}"
        state: touch
        mode: "0644"

    - name: Create or join the cluster
      ansible.builtin.include_tasks:
        file: "{{ 'create.yml' if quorumail_action == 'create' else 'join.yml' }}"

    # no_log hides the result of init and join. They write no secret to standard error.
    - name: Show the preflight checks and the outcome
      ansible.builtin.debug:
        msg: "{{ quorumail_setup.stderr_lines | default([]) }}"
      failed_when: quorumail_setup.rc | default(1) != 0

    - name: Mark the setup as finished
      ansible.builtin.file:
        path: "{{ quorumail_setup_marker }}"
        state: absent

    - name: Upgrade a node whose setup began with another version
      ansible.builtin.include_tasks: upgrade.yml
      when: quorumail_node.can_start and quorumail_node.running and quorumail_node.outdated
