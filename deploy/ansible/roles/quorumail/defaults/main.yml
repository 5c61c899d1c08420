---
# docs/ansible.md describes these variables.
quorumail_package: ""
quorumail_group: quorumail
quorumail_timeout: 600

# These apply only while the cluster is created.
quorumail_admin_address: ""
quorumail_admin_password: ""

# These apply only while a host becomes a node.
quorumail_role: store
quorumail_hostname: ""
quorumail_name: "{{ quorumail_hostname.split('.') | first }}"
quorumail_advertise: ""
quorumail_data_dir: ""
quorumail_node_config: {}
quorumail_offline: false

# Give these with --extra-vars for one run. They do not belong in the inventory.
quorumail_create_cluster: false
quorumail_replace: ""
quorumail_allow_downgrade: false
quorumail_finish_upgrade: false
