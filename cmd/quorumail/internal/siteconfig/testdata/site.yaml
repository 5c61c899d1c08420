# Entries come before those that they depend on, and values are not in their stored spelling.
settings:
  checks.absence: Let-Through
  smtp:
    max_message_bytes: 104857600
    trusted_networks: [192.0.2.0/24, 198.51.100.7/32]
  spam.auto_learn: false
  backup.schedule: 03:30
  auth.min_password_length: 24
  site.postmaster: An@example.org
groups:
  - address: all@example.org
    members: [team@example.com, Friend@Elsewhere.test]
  - address: team@example.org
    description: "Kế toán: #1"
    members: [Binh@example.org, an+team@example.org]
aliases:
  - address: info@xn--bcher-kva.test
    targets: all@example.org
  - address: old@split.test
    targets: [not-moved@split.test]
shared_mailboxes:
  - address: sales@example.org
    shared_name: Bán hàng
    quota: 2GiB
    members:
      team@example.org: write, send-as
      an@example.org: srl
accounts:
  - address: AN@Example.ORG
    name: Nguyễn Văn An
    quota: 1073741824
    may_send_as: ["@xn--bcher-kva.test"]
  - address: binh@example.org
    name: "null"
    quota_messages: none
    suspended: yes
  - chi@bücher.test
domains:
  - name: example.com
    alias_of: Example.org
  - name: example.org
    catch_all: info@bücher.test
    max_accounts: 5
    storage: 10 GiB
    default_quota: 1024MiB
  - XN--BCHER-KVA.test
  - split.test
rules:
  - id: partner
    action: Allow
    sender: friend@elsewhere.test
  - id: invoices
    action: hold
    direction: in
    subject: hóa  đơn
    header: "X-Mailer:bulk"
    attachment: .exe
routes:
  - domain: "*.invalid"
    kind: reject
    text: No such domain
  - domain: split.test
    kind: smarthost
    hosts: old.split.test:2525
    split_delivery: true
