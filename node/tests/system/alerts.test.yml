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
  - name: proofs that have stopped raise an alert, but those of a resting prover do not
    interval: 1m
    input_series:
      - {series: 'smt_proof_age_seconds{instance="a"}', values: "200+60x40"}
      - {series: 'smt_proof_age_seconds{instance="b"}', values: "200+60x12 200+60x12 200+60x14"}
    alert_rule_test:
      - {alertname: SmtProofOverdue, eval_time: 25m}
      - alertname: SmtProofOverdue
        eval_time: 30m
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: The newest global proof at a is more than half an hour old
              runbook: operate/runbooks.html#no-new-proofs
  - name: a replica that has lost its seat raises an alert
    interval: 15s
    input_series:
      - {series: 'smt_seat_lost{instance="a"}', values: "0x3 1x40"}
    alert_rule_test:
      - alertname: SmtSeatLost
        eval_time: 3m
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: The seat of a has other keys now
              runbook: operate/runbooks.html#a-lost-seat
  - name: an unmatched channel is critical without certified headers, but not after catching up
    interval: 5s
    input_series:
      - {series: 'smt_channel_unmatched{instance="a", shard="1"}', values: "1x40"}
      - {series: 'smt_cuts_current{instance="a"}', values: "1x40"}
      - {series: 'smt_epochs_uncertified{instance="a"}', values: "30+5x40"}
      - {series: 'smt_channel_unmatched{instance="b", shard="1"}', values: "1x12 stale"}
      - {series: 'smt_cuts_current{instance="b"}', values: "0x11 1x28"}
    alert_rule_test:
      - alertname: SmtChannelUnmatched
        eval_time: 1m
        exp_alerts:
          - exp_labels: {instance: a, shard: "1", severity: critical}
            exp_annotations:
              summary: Shard 1 has consumed credits that a has not sent
              runbook: operate/runbooks.html#forged-credits
  - name: one true sum a minute does not hide the false ones
    interval: 15s
    input_series:
      - {series: 'smt_false_sum{instance="a"}', values: "1 1 1 0 1 1 1 0 1 1 1 0 1"}
      - {series: 'smt_false_sum{instance="b"}', values: "0 0 1 0x10"}
    alert_rule_test:
      - alertname: SmtFalseSum
        eval_time: 3m
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: The sums that the shards declare differ from the supply, as a sees them
              runbook: operate/runbooks.html#a-false-sum
