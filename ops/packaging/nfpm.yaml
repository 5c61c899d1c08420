# Read by the script "build" beside it, which lays the files out under root/.
name: quorumail
arch: ${DEB_ARCH}
version: ${DEB_VERSION}
version_schema: none
section: mail
priority: optional
maintainer: ${DEB_MAINTAINER}
license: Apache-2.0
description: |-
  highly available mail server with Raft replication
  Every node serves SMTP, IMAP, POP3, JMAP and webmail. In a cluster of three
  nodes, any one node can fail without losing an acknowledged message.
depends:
  # Without the public CAs, every verified TLS connection fails: MTA-STS, relay hosts, ACME and S3.
  - ca-certificates
  # The maintainer scripts run deb-systemd-invoke and useradd.
  - init-system-helpers
  - passwd
# Not recommended, or apt would insist on fetching them where there is no Internet.
suggests: [systemd-timesyncd | time-daemon, bash-completion]
contents:
  - {src: root, dst: /, type: tree}
scripts:
  postinstall: postinst
  preremove: prerm
  postremove: postrm
