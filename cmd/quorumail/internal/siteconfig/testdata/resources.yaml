domains:
  - example.test
  - r.test
accounts: [an@r.test, binh@r.test]
groups:
  - {address: staff@r.test, members: [an@r.test, Lotus@r.test]}
aliases:
  - {address: all@r.test, targets: talk@r.test}
mailing_lists:
  - {address: talk@r.test, members: [staff@r.test, Far@elsewhere.test], owners: AN@r.test, senders: Far@elsewhere.test, moderation: Others, bounce_limit: 0}
rooms:
  - {address: lotus@r.test, name: Sen, capacity: 12, needs_approval: yes, managers: [binh@r.test]}
brands:
  - {domain: r.test, name: Công ty, logo: R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7}
signatures:
  - scope: r.test
    text: " {name}\n-- \n"
  - scope: R.test
    kind: disclaimer
    external_only: true
    text: |
      Confidential.
      Do not forward.
restrictions:
  - {scope: staff@r.test, networks: [192.0.2.7/24, 198.51.100.1], any_network: Webmail, exempt: binh@r.test}
two_factor:
  - role:auditor
  - {scope: talk@r.test, grace_days: 0}
retention:
  - {scope: example.test, days: 700}
  - {scope: r.test, folder: \trash, days: 7}
  - {scope: an@r.test, forever: true}
webhooks:
  - {name: shop, url_file: shop.url, domains: r.test}
settings:
  webhook.private_servers: 127.0.0.1:1
