# Run with: promtool test rules alerts_slow_test.yml
#
# Like alerts_test.yml, for rules that wait 30 minutes or more. Longer steps keep the tests fast.
rule_files:
  - alerts.yml
evaluation_interval: 30m
tests:
  - name: QuorumailNodeLeftDrained
    interval: 30m
    input_series:
      - series: 'quorumail_drained{job="quorumail", instance="n1"}'
        values: 0x1 1x8
    alert_rule_test:
      - {alertname: QuorumailNodeLeftDrained, eval_time: 270m, exp_alerts: []}
      - alertname: QuorumailNodeLeftDrained
        eval_time: 300m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, instance: n1}
            exp_annotations:
              summary: n1 has been drained for four hours
              description: If the maintenance is over, run "quorumail undrain" on the node.

  - name: QuorumailBodiesMissing
    interval: 30m
    input_series:
      - series: 'quorumail_missing_bodies{job="quorumail", instance="n1"}'
        values: 0x1 4x2
    alert_rule_test:
      - {alertname: QuorumailBodiesMissing, eval_time: 90m, exp_alerts: []}
      - alertname: QuorumailBodiesMissing
        eval_time: 120m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, instance: n1}
            exp_annotations:
              summary: n1 has lacked message bodies for an hour
              description: This is normal while a new node copies mail. Otherwise, run "quorumail doctor".

  - name: QuorumailReplicaIncomplete
    interval: 30m
    input_series:
      - series: 'quorumail_replica_complete{job="quorumail", instance="n1", replica="r1"}'
        values: 1x1 0x12
    alert_rule_test:
      - {alertname: QuorumailReplicaIncomplete, eval_time: 390m, exp_alerts: []}
      - alertname: QuorumailReplicaIncomplete
        eval_time: 420m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, replica: r1}
            exp_annotations:
              summary: Replica r1 has no complete copy after six hours
              description: It does not protect all mail yet. Run "quorumail status" on the replica.

  - name: QuorumailDiskFillingUp
    interval: 30m
    input_series:
      - series: 'quorumail_disk_full_in_seconds{job="quorumail", instance="n1", disk="data"}'
        values: 2592000x1 2500000x2
    alert_rule_test:
      - {alertname: QuorumailDiskFillingUp, eval_time: 90m, exp_alerts: []}
      - alertname: QuorumailDiskFillingUp
        eval_time: 120m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, instance: n1, disk: data}
            exp_annotations:
              summary: The data disk of n1 will be full within 30 days
              description: Enlarge the disk, or run "quorumail space" to see what uses it.

  - name: QuorumailWitnessDiskSmall
    interval: 30m
    input_series:
      - series: 'quorumail_witness_outage_seconds{job="quorumail", instance="n1"}'
        values: 259200x1 86400x2
    alert_rule_test:
      - {alertname: QuorumailWitnessDiskSmall, eval_time: 90m, exp_alerts: []}
      - alertname: QuorumailWitnessDiskSmall
        eval_time: 120m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, instance: n1}
            exp_annotations:
              summary: Witness n1 has space for less than three days of mail
              description: The witness holds new mail while a store node is down. Enlarge its disk.

  - name: QuorumailBackupFailing
    interval: 30m
    input_series:
      - series: 'quorumail_backup_failing{job="quorumail", instance="n1"}'
        values: 0x1 1x1
    alert_rule_test:
      - {alertname: QuorumailBackupFailing, eval_time: 60m, exp_alerts: []}
      - alertname: QuorumailBackupFailing
        eval_time: 90m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail}
            exp_annotations:
              summary: Backups of quorumail are failing, missing or paused
              description: Run "quorumail doctor", fix the cause, and run "quorumail backup now".

  - name: QuorumailBackupOld
    interval: 30m
    input_series:
      - series: 'quorumail_backup_last_verified_timestamp_seconds{job="quorumail", instance="n1"}'
        values: 0x1 -200000x48
    alert_rule_test:
      - {alertname: QuorumailBackupOld, eval_time: 1470m, exp_alerts: []}
      - alertname: QuorumailBackupOld
        eval_time: 1500m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail}
            exp_annotations:
              summary: quorumail has no recent verified backup
              description: Schedule backups with "quorumail backup target", or verify a manual backup.

  - name: QuorumailCertificateExpiring
    interval: 30m
    input_series:
      - series: 'quorumail_client_certificate_expiry_timestamp_seconds{job="quorumail", instance="n1"}'
        values: 700000x1 600000x2
      - series: 'quorumail_role{job="quorumail", instance="n1", role="store"}'
        values: 1x4
      - series: 'quorumail_client_certificate_expiry_timestamp_seconds{job="quorumail", instance="n2"}'
        values: 0x4
      - series: 'quorumail_role{job="quorumail", instance="n2", role="store"}'
        values: 1x4
      - series: 'quorumail_client_certificate_expiry_timestamp_seconds{job="quorumail", instance="w1"}'
        values: 1x4
      - series: 'quorumail_role{job="quorumail", instance="w1", role="witness"}'
        values: 1x4
    alert_rule_test:
      - {alertname: QuorumailCertificateExpiring, eval_time: 90m, exp_alerts: []}
      - alertname: QuorumailCertificateExpiring
        eval_time: 120m
        exp_alerts:
          - exp_labels: {severity: warning, job: quorumail, instance: n1}
            exp_annotations:
              summary: The TLS certificate of n1 expires within a week
              description: Renew the certificate. With ACME, "quorumail doctor" shows why renewal fails.
