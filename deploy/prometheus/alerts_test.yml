# Run with: promtool test rules alerts_test.yml
#
# Each rule is silent on healthy values, waits for its "for" period, and then fires.
rule_files:
  - alerts.yml
evaluation_interval: 1m
tests:
  - name: QuorumailNotScraped
    interval: 1m
    input_series:
      - series: 'up{job="quorumail", instance="n1"}'
        values: 1 1 stale
    alert_rule_test:
      - {alertname: QuorumailNotScraped, eval_time: 11m, exp_alerts: []}
      - alertname: QuorumailNotScraped
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Prometheus has no Quorumail targets
              description: Add a scrape job with "quorumail" in its name. Without it, nodes that are down raise no alert.

  - name: QuorumailNodeDown
    interval: 1m
    input_series:
      - series: 'up{job="quorumail", instance="n1"}'
        values: 1x1 0x3
      - series: 'up{job="other", instance="n1"}'
        values: 0x5
    alert_rule_test:
      - {alertname: QuorumailNodeDown, eval_time: 4m, exp_alerts: []}
      - alertname: QuorumailNodeDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, instance: n1}
            exp_annotations:
              summary: n1 is down
              description: Prometheus cannot scrape the node. Check the machine, the service and listeners.metrics.

  - name: QuorumailNotAcceptingMail
    interval: 1m
    input_series:
      - series: 'quorumail_ready{job="quorumail", instance="n1"}'
        values: 1x1 0x2
      - series: 'quorumail_role{job="quorumail", instance="n1", role="store"}'
        values: 1x4
      - series: 'quorumail_ready{job="quorumail", instance="w1"}'
        values: 1x4
      - series: 'quorumail_role{job="quorumail", instance="w1", role="witness"}'
        values: 1x4
    alert_rule_test:
      - {alertname: QuorumailNotAcceptingMail, eval_time: 3m, exp_alerts: []}
      - alertname: QuorumailNotAcceptingMail
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: quorumail}
            exp_annotations:
              summary: No store node of quorumail accepts mail
              description: Every store node is down, drained, out of disk space or without a quorum. Run "quorumail status".

  - name: QuorumailNoLeader
    interval: 1m
    input_series:
      - series: 'quorumail_raft_leader_known{job="quorumail", instance="n1"}'
        values: 1x1 0x1
      - series: 'quorumail_raft_leader_known{job="quorumail", instance="n2"}'
        values: 0x3
    alert_rule_test:
      - {alertname: QuorumailNoLeader, eval_time: 2m, exp_alerts: []}
      - alertname: QuorumailNoLeader
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: quorumail}
            exp_annotations:
              summary: quorumail has no leader
              description: The cluster has lost its quorum. Start the missing nodes, or repair the network between them.

  - name: QuorumailNodeNotReady
    interval: 1m
    input_series:
      - series: 'quorumail_ready{job="quorumail", instance="n1"}'
        values: 1x1 0x5
      - series: 'quorumail_drained{job="quorumail", instance="n1"}'
        values: 0x7
      - series: 'quorumail_ready{job="quorumail", instance="n2"}'
        values: 0x7
      - series: 'quorumail_drained{job="quorumail", instance="n2"}'
        values: 1x7
    alert_rule_test:
      - {alertname: QuorumailNodeNotReady, eval_time: 6m, exp_alerts: []}
      - alertname: QuorumailNodeNotReady
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, instance: n1}
            exp_annotations:
              summary: n1 is not ready
              description: The node is running but cannot serve. Its /readyz page gives the reason.

  - name: QuorumailMemberUnreachable
    interval: 1m
    input_series:
      - series: 'quorumail_gossip_members{job="quorumail", instance="n1"}'
        values: 3x7
      - series: 'quorumail_gossip_alive{job="quorumail", instance="n1"}'
        values: 3x1 2x5
    alert_rule_test:
      - {alertname: QuorumailMemberUnreachable, eval_time: 6m, exp_alerts: []}
      - alertname: QuorumailMemberUnreachable
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail}
            exp_annotations:
              summary: A member of quorumail is unreachable from other nodes
              description: A node is down, or the network between the nodes is broken. Run "quorumail status".

  - name: QuorumailFrequentElections
    interval: 1m
    input_series:
      - series: 'quorumail_raft_term{job="quorumail", instance="n1"}'
        values: 1+1x4 5x20 6+1x10
    alert_rule_test:
      - {alertname: QuorumailFrequentElections, eval_time: 20m, exp_alerts: []}
      - alertname: QuorumailFrequentElections
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail}
            exp_annotations:
              summary: quorumail keeps electing leaders
              description: Each election pauses mail briefly. Check for slow disks, CPU starvation and packet loss.

  - name: QuorumailFrontEndIsolated
    interval: 1m
    input_series:
      - series: 'quorumail_frontend_stores_ready{job="quorumail", instance="n1"}'
        values: 1x1 0x2
    alert_rule_test:
      - {alertname: QuorumailFrontEndIsolated, eval_time: 3m, exp_alerts: []}
      - alertname: QuorumailFrontEndIsolated
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: quorumail, instance: n1}
            exp_annotations:
              summary: Front end n1 reaches no ready store node
              description: It cannot serve clients. Run "quorumail status" on the front end.

  - name: QuorumailDrillFailed
    interval: 1m
    input_series:
      - series: 'quorumail_drill_failed{job="quorumail", instance="n1"}'
        values: 0x1 1x5
    alert_rule_test:
      - {alertname: QuorumailDrillFailed, eval_time: 6m, exp_alerts: []}
      - alertname: QuorumailDrillFailed
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail}
            exp_annotations:
              summary: The last failover drill of quorumail failed
              description: Run "quorumail doctor", fix the cause, and repeat the drill.

  - name: QuorumailNodeLagging
    interval: 1m
    input_series:
      - series: 'quorumail_raft_lag{job="quorumail", instance="n1"}'
        values: 1000x1 1001x10
    alert_rule_test:
      - {alertname: QuorumailNodeLagging, eval_time: 11m, exp_alerts: []}
      - alertname: QuorumailNodeLagging
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, instance: n1}
            exp_annotations:
              summary: n1 applies changes too slowly
              description: More than 1000 committed changes are waiting. Check the load on its disk and CPU.

  - name: QuorumailSingleCopy
    interval: 1m
    input_series:
      - series: 'quorumail_single_copy_messages{job="quorumail", instance="n1"}'
        values: 0x1 90x15
    alert_rule_test:
      - {alertname: QuorumailSingleCopy, eval_time: 16m, exp_alerts: []}
      - alertname: QuorumailSingleCopy
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail}
            exp_annotations:
              summary: Some mail of quorumail is on only one node
              description: The witness does not hold older mail. Start or replace the missing store node.

  - name: QuorumailClocksDisagree
    interval: 1m
    input_series:
      - series: 'quorumail_replica_clocks_disagree{job="quorumail", instance="n1"}'
        values: 0x1 1x15
    alert_rule_test:
      - {alertname: QuorumailClocksDisagree, eval_time: 16m, exp_alerts: []}
      - alertname: QuorumailClocksDisagree
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail}
            exp_annotations:
              summary: The clocks of quorumail disagree
              description: Nothing expires until they agree. Check time synchronisation on every node.

  - name: QuorumailReplicaBehind
    interval: 1m
    input_series:
      - series: 'quorumail_replica_recovery_point_seconds{job="quorumail", instance="n1", replica="r1"}'
        values: 2x1 400x5
      - series: 'quorumail_replica_recovery_point_seconds{job="quorumail", instance="n2", replica="r1"}'
        values: 900x7
    alert_rule_test:
      - {alertname: QuorumailReplicaBehind, eval_time: 6m, exp_alerts: []}
      - alertname: QuorumailReplicaBehind
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, replica: r1}
            exp_annotations:
              summary: Replica r1 is more than five minutes behind
              description: Newer mail would be lost with the main site. Check the replica and its link.

  - name: QuorumailDiskFull
    interval: 1m
    input_series:
      - series: 'quorumail_disk_free_bytes{job="quorumail", instance="n1"}'
        values: 1000x1 999x2
      - series: 'quorumail_disk_min_free_bytes{job="quorumail", instance="n1"}'
        values: 1000x4
    alert_rule_test:
      - {alertname: QuorumailDiskFull, eval_time: 3m, exp_alerts: []}
      - alertname: QuorumailDiskFull
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: quorumail, instance: n1}
            exp_annotations:
              summary: n1 is out of disk space
              description: The node accepts no new mail. Free some space or enlarge the disk.

  - name: QuorumailDiskLow
    interval: 1m
    input_series:
      - series: 'quorumail_disk_free_bytes{job="quorumail", instance="n1"}'
        values: 3000x1 2999x15
      - series: 'quorumail_disk_min_free_bytes{job="quorumail", instance="n1"}'
        values: 1000x17
      - series: 'quorumail_disk_free_bytes{job="quorumail", instance="n2"}'
        values: 5x17
      - series: 'quorumail_disk_min_free_bytes{job="quorumail", instance="n2"}'
        values: 1000x17
    alert_rule_test:
      - {alertname: QuorumailDiskLow, eval_time: 16m, exp_alerts: []}
      - alertname: QuorumailDiskLow
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, instance: n1}
            exp_annotations:
              summary: n1 is low on disk space
              description: Less than three times limits.min_free_disk is free. Run "quorumail space".

  - name: QuorumailBodiesCorrupt
    interval: 1m
    input_series:
      - series: 'quorumail_blob_corrupt_bodies{job="quorumail", instance="n1"}'
        values: 0x1 1x15
    alert_rule_test:
      - {alertname: QuorumailBodiesCorrupt, eval_time: 16m, exp_alerts: []}
      - alertname: QuorumailBodiesCorrupt
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, instance: n1}
            exp_annotations:
              summary: n1 has corrupt message bodies
              description: The node has not repaired them from other nodes. Check its disk, and run "quorumail doctor".

  - name: QuorumailTierDamaged
    interval: 1m
    input_series:
      - series: 'quorumail_tier_damaged_objects{job="quorumail", instance="n1"}'
        values: 0x1 1x15
    alert_rule_test:
      - {alertname: QuorumailTierDamaged, eval_time: 16m, exp_alerts: []}
      - alertname: QuorumailTierDamaged
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: critical, job: quorumail}
            exp_annotations:
              summary: The object store of quorumail has missing or damaged packs
              description: Old messages may be unreadable. Run "quorumail doctor".

  - name: QuorumailArchiveDamaged
    interval: 1m
    input_series:
      - series: 'quorumail_archive_verify_problems{job="quorumail", instance="n1"}'
        values: 0x1 2x5
    alert_rule_test:
      - {alertname: QuorumailArchiveDamaged, eval_time: 6m, exp_alerts: []}
      - alertname: QuorumailArchiveDamaged
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, instance: n1}
            exp_annotations:
              summary: The archive failed verification on n1
              description: Run "quorumail archive verify" on the node for details.

  - name: QuorumailQueueBacklog
    interval: 1m
    input_series:
      - series: 'quorumail_queue_in{job="quorumail", instance="n1"}'
        values: 500x17
      - series: 'quorumail_queue_held{job="quorumail", instance="n1"}'
        values: 500x17
      - series: 'quorumail_queue_local{job="quorumail", instance="n1"}'
        values: 0x17
      - series: 'quorumail_queue_remote{job="quorumail", instance="n1"}'
        values: 49x1 50x15
      - series: 'quorumail_queue_oldest_seconds{job="quorumail", instance="n1"}'
        values: 2000x17
      - series: 'quorumail_queue_in{job="quorumail-b", instance="n1"}'
        values: 0x17
      - series: 'quorumail_queue_held{job="quorumail-b", instance="n1"}'
        values: 0x17
      - series: 'quorumail_queue_local{job="quorumail-b", instance="n1"}'
        values: 0x17
      - series: 'quorumail_queue_remote{job="quorumail-b", instance="n1"}'
        values: 900x17
      - series: 'quorumail_queue_oldest_seconds{job="quorumail-b", instance="n1"}'
        values: 60x17
    alert_rule_test:
      - {alertname: QuorumailQueueBacklog, eval_time: 16m, exp_alerts: []}
      - alertname: QuorumailQueueBacklog
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail}
            exp_annotations:
              summary: Mail is piling up in the queue of quorumail
              description: At least 50 recipients are queued, the oldest for over 30 minutes. Run "quorumail queue summary".

  - name: QuorumailWebhookStuck
    interval: 1m
    input_series:
      - series: 'quorumail_webhook_backlog_events{job="quorumail", instance="n1", webhook="shop"}'
        values: 0x1 3x16
      - series: 'quorumail_webhook_backlog_events{job="quorumail", instance="n2", webhook="shop"}'
        values: 0x1 3x16
      - series: 'quorumail_webhook_requests_total{job="quorumail", instance="n1", webhook="shop", result="ok"}'
        values: 7x17 8
      - series: 'quorumail_webhook_requests_total{job="quorumail", instance="n1", webhook="shop", result="failed"}'
        values: 0+1x18
      - series: 'quorumail_webhook_backlog_events{job="quorumail", instance="n1", webhook="busy"}'
        values: 50x18
      - series: 'quorumail_webhook_requests_total{job="quorumail", instance="n1", webhook="busy", result="ok"}'
        values: 0+9x18
      - series: 'quorumail_webhook_backlog_events{job="quorumail", instance="n1", webhook="idle"}'
        values: 0x18
      - series: 'quorumail_webhook_backlog_events{job="quorumail", instance="r1", webhook="idle"}'
        values: 2x18
      - series: 'quorumail_role{job="quorumail", instance="r1", role="replica"}'
        values: 1x18
    alert_rule_test:
      - {alertname: QuorumailWebhookStuck, eval_time: 16m, exp_alerts: []}
      - alertname: QuorumailWebhookStuck
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, webhook: shop}
            exp_annotations:
              summary: The webhook shop is not delivering its events
              description: It is paused, or its endpoint fails. Run "quorumail webhook show shop".
      - {alertname: QuorumailWebhookStuck, eval_time: 18m, exp_alerts: []}

  - name: QuorumailWebhookEventsDropped
    interval: 1m
    input_series:
      - series: 'quorumail_webhook_dropped_total{job="quorumail", instance="n1", webhook="shop", reason="overflow"}'
        values: 4x1 5x61
      - series: 'quorumail_webhook_dropped_total{job="quorumail", instance="n2", webhook="shop", reason="overflow"}'
        values: 4x1 5x61
      - series: 'quorumail_webhook_dropped_total{job="quorumail", instance="r1", webhook="shop", reason="overflow"}'
        values: 4x60 5x2
      - series: 'quorumail_role{job="quorumail", instance="r1", role="replica"}'
        values: 1x63
    alert_rule_test:
      - {alertname: QuorumailWebhookEventsDropped, eval_time: 1m, exp_alerts: []}
      - alertname: QuorumailWebhookEventsDropped
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, webhook: shop}
            exp_annotations:
              summary: The webhook shop has dropped events
              description: The application will never get them. Run "quorumail webhook show shop".
      - {alertname: QuorumailWebhookEventsDropped, eval_time: 63m, exp_alerts: []}

  - name: QuorumailScannerDown
    interval: 1m
    input_series:
      - series: 'quorumail_check_up{job="quorumail", instance="n1", check="clamd", address="127.0.0.1:3310"}'
        values: 1x1 0x5
    alert_rule_test:
      - {alertname: QuorumailScannerDown, eval_time: 6m, exp_alerts: []}
      - alertname: QuorumailScannerDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, instance: n1, check: clamd, address: "127.0.0.1:3310"}
            exp_annotations:
              summary: n1 cannot reach the scanner clamd
              description: Mail may be deferred or pass unscanned. Check the scanner at 127.0.0.1:3310.

  - name: QuorumailCertificateExpired
    interval: 1m
    input_series:
      - series: 'quorumail_client_certificate_expiry_timestamp_seconds{job="quorumail", instance="n1"}'
        values: 600000x1 1x5
      - series: 'quorumail_role{job="quorumail", instance="n1", role="store"}'
        values: 1x7
      - series: 'quorumail_client_certificate_expiry_timestamp_seconds{job="quorumail", instance="n2"}'
        values: 0x7
      - series: 'quorumail_role{job="quorumail", instance="n2", role="store"}'
        values: 1x7
      - series: 'quorumail_client_certificate_expiry_timestamp_seconds{job="quorumail", instance="w1"}'
        values: 1x7
      - series: 'quorumail_role{job="quorumail", instance="w1", role="witness"}'
        values: 1x7
    alert_rule_test:
      - {alertname: QuorumailCertificateExpired, eval_time: 6m, exp_alerts: []}
      - alertname: QuorumailCertificateExpired
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, job: quorumail, instance: n1}
            exp_annotations:
              summary: The TLS certificate of n1 has expired
              description: Renew the certificate. With ACME, "quorumail doctor" shows why renewal fails.

  - name: QuorumailManyFailedLogins
    interval: 1m
    input_series:
      - series: 'quorumail_directory_logins_total{job="quorumail", instance="n1", result="denied"}'
        values: 0+30x30 1020+120x30
      - series: 'quorumail_directory_logins_total{job="quorumail", instance="n1", result="accepted"}'
        values: 0+900x61
    alert_rule_test:
      - {alertname: QuorumailManyFailedLogins, eval_time: 30m, exp_alerts: []}
      - alertname: QuorumailManyFailedLogins
        eval_time: 55m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail}
            exp_annotations:
              summary: quorumail rejects more than one login per second
              description: Someone may be guessing passwords. Search the logs for "authentication failed".
