# Prometheus alert rules for Quorumail. See docs/prometheus.md.
#
# A cluster is the targets that share the labels "job" and, if present, "cluster". The job's name
# must contain "quorumail". Most cluster-wide rules ignore an off-site replica's view, which is out
# of date while its link is down.
groups:
  - name: quorumail-availability
    rules:
      - alert: QuorumailNotScraped
        expr: absent(up{job=~".*quorumail.*"})
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Prometheus has no Quorumail targets
          description: Add a scrape job with "quorumail" in its name. Without it, nodes that are down raise no alert.

      - alert: QuorumailNodeDown
        expr: up{job=~".*quorumail.*"} == 0
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is down'
          description: Prometheus cannot scrape the node. Check the machine, the service and listeners.metrics.

      - alert: QuorumailNotAcceptingMail
        expr: |
          group by (job, cluster) (up{job=~".*quorumail.*"} or quorumail_ready)
          unless on (job, cluster)
          (quorumail_ready == 1 and on (job, cluster, instance) quorumail_role{role="store"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: No store node of {{ $labels.job }} accepts mail
          description: Every store node is down, drained, out of disk space or without a quorum. Run "quorumail status".

      - alert: QuorumailNoLeader
        expr: |
          max by (job, cluster) (
            quorumail_raft_leader_known
            unless on (job, cluster, instance) quorumail_role{role="replica"}
          ) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.job }} has no leader'
          description: The cluster has lost its quorum. Start the missing nodes, or repair the network between them.

      - alert: QuorumailNodeNotReady
        expr: |
          quorumail_ready == 0
          unless on (job, cluster, instance) quorumail_drained == 1
          unless on (job, cluster, instance) quorumail_role{role="replica"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is not ready'
          description: The node is running but cannot serve. Its /readyz page gives the reason.

      - alert: QuorumailNodeLeftDrained
        expr: quorumail_drained == 1
        for: 4h
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has been drained for four hours'
          description: If the maintenance is over, run "quorumail undrain" on the node.

      - alert: QuorumailMemberUnreachable
        expr: |
          max by (job, cluster) (
            quorumail_gossip_members - quorumail_gossip_alive
            unless on (job, cluster, instance) quorumail_role{role="replica"}
          ) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A member of {{ $labels.job }} is unreachable from other nodes
          description: A node is down, or the network between the nodes is broken. Run "quorumail status".

      # A rolling upgrade causes up to one election per node.
      - alert: QuorumailFrequentElections
        expr: max by (job, cluster) (changes(quorumail_raft_term[15m])) > 6
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.job }} keeps electing leaders'
          description: Each election pauses mail briefly. Check for slow disks, CPU starvation and packet loss.

      - alert: QuorumailFrontEndIsolated
        expr: quorumail_frontend_stores_ready == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Front end {{ $labels.instance }} reaches no ready store node
          description: It cannot serve clients. Run "quorumail status" on the front end.

      - alert: QuorumailDrillFailed
        expr: |
          max by (job, cluster) (
            quorumail_drill_failed
            unless on (job, cluster, instance) quorumail_role{role="replica"}
          ) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The last failover drill of {{ $labels.job }} failed
          description: Run "quorumail doctor", fix the cause, and repeat the drill.

  - name: quorumail-replication
    rules:
      - alert: QuorumailNodeLagging
        expr: |
          quorumail_raft_lag > 1000
          unless on (job, cluster, instance) quorumail_role{role="replica"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} applies changes too slowly'
          description: More than 1000 committed changes are waiting. Check the load on its disk and CPU.

      - alert: QuorumailBodiesMissing
        expr: |
          quorumail_missing_bodies > 0
          unless on (job, cluster, instance) quorumail_role{role="replica"}
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has lacked message bodies for an hour'
          description: This is normal while a new node copies mail. Otherwise, run "quorumail doctor".

      - alert: QuorumailSingleCopy
        expr: |
          max by (job, cluster) (
            quorumail_single_copy_messages
            unless on (job, cluster, instance) quorumail_role{role="replica"}
          ) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Some mail of {{ $labels.job }} is on only one node
          description: The witness does not hold older mail. Start or replace the missing store node.

      - alert: QuorumailClocksDisagree
        expr: max by (job, cluster) (quorumail_replica_clocks_disagree) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The clocks of {{ $labels.job }} disagree
          description: Nothing expires until they agree. Check time synchronisation on every node.

      # Every node reports the recovery point. The lowest value is the most recent report.
      - alert: QuorumailReplicaBehind
        expr: min by (job, cluster, replica) (quorumail_replica_recovery_point_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Replica {{ $labels.replica }} is more than five minutes behind
          description: Newer mail would be lost with the main site. Check the replica and its link.

      - alert: QuorumailReplicaIncomplete
        expr: max by (job, cluster, replica) (quorumail_replica_complete) == 0
        for: 6h
        labels:
          severity: warning
        annotations:
          summary: Replica {{ $labels.replica }} has no complete copy after six hours
          description: It does not protect all mail yet. Run "quorumail status" on the replica.

  - name: quorumail-storage
    rules:
      - alert: QuorumailDiskFull
        expr: quorumail_disk_free_bytes < quorumail_disk_min_free_bytes
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} is out of disk space'
          description: The node accepts no new mail. Free some space or enlarge the disk.

      - alert: QuorumailDiskLow
        expr: |
          quorumail_disk_free_bytes < 3 * quorumail_disk_min_free_bytes
          and quorumail_disk_free_bytes >= quorumail_disk_min_free_bytes
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is low on disk space'
          description: Less than three times limits.min_free_disk is free. Run "quorumail space".

      - alert: QuorumailDiskFillingUp
        expr: quorumail_disk_full_in_seconds < 30 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The {{ $labels.disk }} disk of {{ $labels.instance }} will be full within 30 days
          description: Enlarge the disk, or run "quorumail space" to see what uses it.

      - alert: QuorumailWitnessDiskSmall
        expr: quorumail_witness_outage_seconds < 3 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Witness {{ $labels.instance }} has space for less than three days of mail
          description: The witness holds new mail while a store node is down. Enlarge its disk.

      - alert: QuorumailBodiesCorrupt
        expr: quorumail_blob_corrupt_bodies > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has corrupt message bodies'
          description: The node has not repaired them from other nodes. Check its disk, and run "quorumail doctor".

      - alert: QuorumailTierDamaged
        expr: |
          max by (job, cluster) (
            quorumail_tier_damaged_objects
            unless on (job, cluster, instance) quorumail_role{role="replica"}
          ) > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: The object store of {{ $labels.job }} has missing or damaged packs
          description: Old messages may be unreadable. Run "quorumail doctor".

      - alert: QuorumailArchiveDamaged
        expr: quorumail_archive_verify_problems > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The archive failed verification on {{ $labels.instance }}
          description: Run "quorumail archive verify" on the node for details.

      - alert: QuorumailBackupFailing
        expr: |
          max by (job, cluster) (
            quorumail_backup_failing
            unless on (job, cluster, instance) quorumail_role{role="replica"}
          ) == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Backups of {{ $labels.job }} are failing, missing or paused
          description: Run "quorumail doctor", fix the cause, and run "quorumail backup now".

      # The timestamp is 0 without a backup, so a new cluster has one day to take its first.
      - alert: QuorumailBackupOld
        expr: time() - max by (job, cluster) (quorumail_backup_last_verified_timestamp_seconds) > 2 * 86400
        for: 24h
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.job }} has no recent verified backup'
          description: Schedule backups with "quorumail backup target", or verify a manual backup.

  - name: quorumail-mail
    rules:
      # Neither a newsletter that is going out nor a single unreachable recipient is a backlog.
      - alert: QuorumailQueueBacklog
        expr: |
          max by (job, cluster) (
            quorumail_queue_in + quorumail_queue_local + quorumail_queue_remote - quorumail_queue_held >= 50
            and quorumail_queue_oldest_seconds > 1800
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Mail is piling up in the queue of {{ $labels.job }}
          description: At least 50 recipients are queued, the oldest for over 30 minutes. Run "quorumail queue summary".

      - alert: QuorumailWebhookStuck
        expr: |
          max by (job, cluster, webhook) (
            quorumail_webhook_backlog_events > 0
            unless on (job, cluster, instance) quorumail_role{role="replica"}
          )
          unless on (job, cluster, webhook) increase(quorumail_webhook_requests_total{result="ok"}[5m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The webhook {{ $labels.webhook }} is not delivering its events
          description: It is paused, or its endpoint fails. Run "quorumail webhook show {{ $labels.webhook }}".

      - alert: QuorumailWebhookEventsDropped
        expr: |
          max by (job, cluster, webhook) (
            increase(quorumail_webhook_dropped_total[1h]) > 0
            unless on (job, cluster, instance) quorumail_role{role="replica"}
          )
        labels:
          severity: warning
        annotations:
          summary: The webhook {{ $labels.webhook }} has dropped events
          description: The application will never get them. Run "quorumail webhook show {{ $labels.webhook }}".

      - alert: QuorumailScannerDown
        expr: quorumail_check_up == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cannot reach the scanner {{ $labels.check }}'
          description: Mail may be deferred or pass unscanned. Check the scanner at {{ $labels.address }}.

      - alert: QuorumailCertificateExpiring
        expr: |
          (quorumail_client_certificate_expiry_timestamp_seconds > 0) - time() < 7 * 86400
          and on (job, cluster, instance) quorumail_role{role="store"}
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The TLS certificate of {{ $labels.instance }} expires within a week
          description: Renew the certificate. With ACME, "quorumail doctor" shows why renewal fails.

      - alert: QuorumailCertificateExpired
        expr: |
          (quorumail_client_certificate_expiry_timestamp_seconds > 0) - time() < 0
          and on (job, cluster, instance) quorumail_role{role="store"}
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The TLS certificate of {{ $labels.instance }} has expired
          description: Renew the certificate. With ACME, "quorumail doctor" shows why renewal fails.

      - alert: QuorumailManyFailedLogins
        expr: sum by (job, cluster) (rate(quorumail_directory_logins_total{result=~"denied|slowed"}[5m])) > 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.job }} rejects more than one login per second'
          description: Someone may be guessing passwords. Search the logs for "authentication failed".
