---
quorumail_format: "{{ quorumail_package.split('.') | last }}"
quorumail_package_copy: /var/cache/quorumail.{{ quorumail_format }}

# A marker exists while its step is unfinished, so that the next run resumes the step.
# files/node_state.py reads both.
quorumail_setup_marker: /etc/quorumail/.ansible-setup
quorumail_upgrade_marker: /etc/quorumail/.ansible-upgrade

quorumail_state_script: >-
  node_state.py --data-dir={{ quorumail_data_dir | quote }} --timeout={{ quorumail_timeout | int }}

# The hosts that need a change, in order. Steps that restore redundancy come first, because the
# remaining upgrades need it.
quorumail_turns: >-
  {%- set nodes = ansible_play_batch | map('extract', hostvars, 'quorumail_node') | list -%}
  {%- set new = nodes | rejectattr('set_up') | list -%}
  {%- set members = nodes | selectattr('set_up') | list -%}
  {%- set outdated = members | selectattr('outdated') | list -%}
  {{ (new | selectattr('creating') | list
  + outdated | rejectattr('ready') | list
  + members | selectattr('upgrading') | rejectattr('outdated') | list
  + new | selectattr('role', 'eq', 'store') | list
  + new + outdated) | map(attribute='label') | unique | list }}

quorumail_apt_install: >-
  apt-get install --yes --quiet --no-install-recommends --option DPkg::Lock::Timeout={{ quorumail_timeout | int }}
  {{ '--allow-downgrades' if quorumail_allow_downgrade | bool else '' }} {{ quorumail_package_copy }}

# init and join use their own default for a flag that is empty.
quorumail_setup_flags: >-
  --yes --json --start=systemd --wait={{ quorumail_timeout | int }}s --offline={{ quorumail_offline | bool | lower }}
  --hostname={{ quorumail_hostname | quote }} --name={{ quorumail_name | quote }}
  --advertise={{ quorumail_advertise | quote }} --data-dir={{ quorumail_data_dir | quote }}
  {% for key, value in quorumail_node_config.items() %} --set={{ (key ~ '=' ~ value) | quote }}{% endfor %}

# The other hosts of the group, as tasks/plan.yml finds them.
quorumail_peers: "{{ groups[quorumail_group] | reject('eq', inventory_hostname) | list }}"
quorumail_peer_states: >-
  {{ quorumail_survey.results | default([]) | selectattr('rc', 'defined') | selectattr('rc', 'eq', 0)
  | map(attribute='stdout_lines') | map('last') | map('from_json') | list }}
quorumail_empty_peers: "{{ quorumail_peer_states | selectattr('empty') | map(attribute='label') | list }}"
quorumail_sponsor: "{{ quorumail_peer_states | selectattr('has_quorum') | first | default({}) }}"
quorumail_node_name: "{{ quorumail_name or quorumail_node.name }}"
