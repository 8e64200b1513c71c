# Tests for `promtool test rules`: alerts wait for their time, so a routine restart of a node wakes
# nobody. alerts.py causes the real faults.
rule_files: [../../deploy/alerts.yml]
tests:
  - name: a restart of a minute raises nothing
    interval: 15s
    input_series:
      - {series: 'up{job="smt-node", instance="a"}', values: "1x4 0x3 1x40"}
      - {series: 'smt_readiness{instance="a", state="ready"}', values: "1x4 stale _x3 0x1 1x40"}
      - {series: 'smt_seat_signs{instance="b", replica="0/0"}', values: "1x4 0x5 1x40"}
      - {series: 'smt_committee_signing{instance="a"}', values: "3x4 stale _x3 0 3x40"}
      - {series: 'smt_committee_quorum{instance="a"}', values: "2x50"}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[10m])', eval_time: 10m, exp_samples: []}
  - name: a lost quorum raises its alert after a minute
    interval: 15s
    input_series:
      - {series: 'smt_committee_signing{instance="a"}', values: "3x3 1x40"}
      - {series: 'smt_committee_quorum{instance="a"}', values: "2x50"}
    alert_rule_test:
      - {alertname: SmtNoQuorum, eval_time: 90s}
      - alertname: SmtNoQuorum
        eval_time: 3m
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: Too few seats sign in the shard of a, so it has stopped
              runbook: operate/runbooks.html#no-quorum
  - name: cuts without certified headers raise an alert, but a late header does not
    interval: 15s
    input_series:
      - {series: 'smt_epochs_uncertified{instance="a"}', values: "1x3 15+15x40"}
      - {series: 'smt_epochs_uncertified{instance="b"}', values: "1x10 9 20 1x30"}
    alert_rule_test:
      - {alertname: SmtHeadersMissing, eval_time: 90s}
      - alertname: SmtHeadersMissing
        eval_time: 3m
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: The shard of a makes cuts, but certifies no headers
              runbook: operate/runbooks.html#no-certified-headers
