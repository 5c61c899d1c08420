# Run with: promtool test rules clusters_test.yml
#
# Each test describes whole clusters and lists every alert that fires.
rule_files:
  - alerts.yml
evaluation_interval: 10m
tests:
  - name: a healthy single node
    interval: 1m
    input_series:
      - {series: 'up{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail", instance="n1", role="store"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_gossip_members{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_gossip_alive{job="quorumail", instance="n1"}', values: 1x70}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: a single node is down
    interval: 1m
    input_series:
      - {series: 'up{job="quorumail", instance="n1"}', values: 0x70}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="QuorumailNodeDown", job="quorumail", instance="n1"}', value: 1}
          - {labels: '{alertname="QuorumailNotAcceptingMail", job="quorumail"}', value: 1}

  - name: a node is drained for maintenance
    interval: 1m
    input_series:
      - {series: 'up{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail", instance="n1", role="store"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'up{job="quorumail", instance="n2"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail", instance="n2", role="store"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail", instance="n2"}', values: 0x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail", instance="n2"}', values: 1x70}
      - {series: 'quorumail_drained{job="quorumail", instance="n2"}', values: 1x70}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: a store node is down beside a witness
    interval: 1m
    input_series:
      - {series: 'up{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail", instance="n1", role="store"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'up{job="quorumail", instance="w1"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail", instance="w1", role="witness"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail", instance="w1"}', values: 1x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail", instance="w1"}', values: 1x70}
      - {series: 'up{job="quorumail", instance="n2"}', values: 0x70}
      - {series: 'quorumail_single_copy_messages{job="quorumail", instance="n1"}', values: 7x70}
      - {series: 'quorumail_single_copy_messages{job="quorumail", instance="w1"}', values: 7x70}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="QuorumailNodeDown", job="quorumail", instance="n2"}', value: 1}
          - {labels: '{alertname="QuorumailSingleCopy", job="quorumail"}', value: 1}

  - name: a disconnected replica is not an outage
    interval: 1m
    input_series:
      - {series: 'up{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail", instance="n1", role="store"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'up{job="quorumail", instance="r1"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail", instance="r1", role="replica"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail", instance="r1"}', values: 0x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail", instance="r1"}', values: 0x70}
      - {series: 'quorumail_backup_failing{job="quorumail", instance="r1"}', values: 1x70}
      - {series: 'quorumail_raft_lag{job="quorumail", instance="r1"}', values: 5000x70}
      - {series: 'quorumail_missing_bodies{job="quorumail", instance="r1"}', values: 9x70}
      - {series: 'quorumail_replica_recovery_point_seconds{job="quorumail", instance="n1", replica="r1"}', values: 900x70}
      - {series: 'quorumail_replica_recovery_point_seconds{job="quorumail", instance="r1", replica="r1"}', values: 900x70}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="QuorumailReplicaBehind", job="quorumail", replica="r1"}', value: 1}

  - name: a healthy front end
    interval: 1m
    input_series:
      - {series: 'up{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail", instance="n1", role="store"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'up{job="quorumail", instance="f1"}', values: 1x70}
      - {series: 'quorumail_frontend_stores_ready{job="quorumail", instance="f1"}', values: 1x70}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: a front end and a replica do not hide an outage
    interval: 1m
    input_series:
      - {series: 'up{job="quorumail", instance="n1"}', values: 0x70}
      - {series: 'up{job="quorumail", instance="f1"}', values: 1x70}
      - {series: 'quorumail_frontend_stores_ready{job="quorumail", instance="f1"}', values: 0x70}
      - {series: 'up{job="quorumail", instance="r1"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail", instance="r1", role="replica"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail", instance="r1"}', values: 1x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail", instance="r1"}', values: 1x70}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="QuorumailNodeDown", job="quorumail", instance="n1"}', value: 1}
          - {labels: '{alertname="QuorumailNotAcceptingMail", job="quorumail"}', value: 1}
          - {labels: '{alertname="QuorumailFrontEndIsolated", job="quorumail", instance="f1"}', value: 1}

  - name: two clusters that differ in job
    interval: 1m
    input_series:
      - {series: 'up{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail", instance="n1", role="store"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail", instance="n1"}', values: 1x70}
      - {series: 'up{job="quorumail-b", instance="n1"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail-b", instance="n1", role="store"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail-b", instance="n1"}', values: 0x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail-b", instance="n1"}', values: 0x70}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="QuorumailNoLeader", job="quorumail-b"}', value: 1}
          - {labels: '{alertname="QuorumailNotAcceptingMail", job="quorumail-b"}', value: 1}
          - {labels: '{alertname="QuorumailNodeNotReady", job="quorumail-b", instance="n1"}', value: 1}

  - name: two clusters that differ in the label cluster
    interval: 1m
    input_series:
      - {series: 'up{job="quorumail", instance="n1", cluster="a"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail", instance="n1", role="store", cluster="a"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail", instance="n1", cluster="a"}', values: 1x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail", instance="n1", cluster="a"}', values: 1x70}
      - {series: 'up{job="quorumail", instance="n1", cluster="b"}', values: 1x70}
      - {series: 'quorumail_role{job="quorumail", instance="n1", role="store", cluster="b"}', values: 1x70}
      - {series: 'quorumail_ready{job="quorumail", instance="n1", cluster="b"}', values: 0x70}
      - {series: 'quorumail_raft_leader_known{job="quorumail", instance="n1", cluster="b"}', values: 0x70}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="QuorumailNoLeader", job="quorumail", cluster="b"}', value: 1}
          - {labels: '{alertname="QuorumailNotAcceptingMail", job="quorumail", cluster="b"}', value: 1}
          - {labels: '{alertname="QuorumailNodeNotReady", job="quorumail", instance="n1", cluster="b"}', value: 1}
