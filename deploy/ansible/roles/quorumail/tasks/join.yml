---
- name: Create a join token
  ansible.builtin.command:
    cmd: >-
      quorumail
      {% if quorumail_action == 'replace' %} node replace {{ quorumail_node_name | quote }} --no-wait
      {% elif quorumail_role == 'store' %} invite
      {% else %} invite --{{ quorumail_role }}
      {% endif %} --json
  delegate_to: "{{ quorumail_sponsor.label }}"
  register: quorumail_invite
  changed_when: true
  failed_when: false
  no_log: true

- name: Report why there is no join token
  ansible.builtin.fail:
    msg: >-
      {{ quorumail_sponsor.label }} did not create a join token:
      {{ quorumail_invite.stderr | default('see "quorumail node list" on that host', true) }}
  when: quorumail_invite.rc != 0 or 'token' not in quorumail_invite.stdout | from_json

- name: Join the cluster
  ansible.builtin.command:
    cmd: quorumail join {{ (quorumail_invite.stdout | from_json).token | quote }} {{ quorumail_setup_flags }}
  register: quorumail_setup
  changed_when: true
  failed_when: false
  no_log: true
