---
galaxy_info:
  role_name: quorumail
  namespace: quorumail
  author: Quorumail
  description: Installs a Quorumail cluster and upgrades it one node at a time
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
dependencies: []
