# Alerts for Prometheus. Each `runbook` names a section of the book, which is installed in
# share/doc/smt-node/book.
groups:
  - name: smt-node
    rules:
      - alert: SmtNodeDown
        expr: up{job="smt-node"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          runbook: operate/runbooks.html#a-node-is-down-or-not-ready
      - alert: SmtNodeNotReady
        expr: smt_readiness{state="ready"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          runbook: operate/runbooks.html#a-node-is-down-or-not-ready
      - alert: SmtSeatSilent
        expr: smt_seat_signs == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Seat {{ $labels.replica }} does not sign, so its shard tolerates one failure less"
          runbook: operate/runbooks.html#a-lost-disk
      - alert: SmtNoQuorum
        expr: smt_committee_signing < smt_committee_quorum
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Too few seats sign in the shard of {{ $labels.instance }}, so it has stopped"
          runbook: operate/runbooks.html#no-quorum
      - alert: SmtShardSilent
        expr: smt_cut_open_parts > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Some shard is silent or its time is ahead, as {{ $labels.instance }} sees it"
          runbook: operate/runbooks.html#no-quorum
      - alert: SmtFork
        expr: smt_convictions > 0 or smt_readiness{state="forked"} == 1
        labels: {severity: critical}
        annotations:
          summary: "A seat in the shard of {{ $labels.instance }} has signed conflicting records"
          runbook: operate/runbooks.html#a-fork
      - alert: SmtChannelUnmatched
        expr: smt_channel_unmatched and on(instance) min_over_time(smt_cuts_current[10s]) == 1
        labels: {severity: critical}
        annotations:
          summary: "Shard {{ $labels.shard }} has consumed credits that {{ $labels.instance }} has not sent"
          runbook: operate/runbooks.html#forged-credits
      - alert: SmtChannelInDoubt
        expr: smt_channel_unmatched unless on(instance) min_over_time(smt_cuts_current[10s]) == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is behind, and does not find the credits that shard {{ $labels.shard }} has consumed"
          runbook: operate/runbooks.html#forged-credits
      # Dishonest seats can keep a node behind, so that excuses a channel only for a while.
      - alert: SmtChannelStaysUnmatched
        expr: smt_channel_unmatched
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} still does not find the credits that shard {{ $labels.shard }} has consumed"
          runbook: operate/runbooks.html#forged-credits
      - alert: SmtPartnerSilent
        expr: smt_partner_silent_seconds > 15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not hear its partner in shard {{ $labels.shard }}, so that channel is not checked"
          runbook: operate/runbooks.html#a-silent-partner
      - alert: SmtOtherShardForked
        expr: smt_other_shard_forked == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has seen another shard certify two headers for one epoch"
          runbook: operate/runbooks.html#another-shard-has-forked
      - alert: SmtFalseSum
        expr: avg_over_time(smt_false_sum[1m]) > 0.5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The sums that the shards declare differ from the supply, as {{ $labels.instance }} sees them"
          runbook: operate/runbooks.html#a-false-sum
      - alert: SmtReplicaStopped
        expr: smt_readiness{state="stopped"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has stopped voting for good"
          runbook: operate/runbooks.html#a-replica-has-stopped-for-good
      - alert: SmtSeatLost
        expr: smt_seat_lost == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The seat of {{ $labels.instance }} has other keys now"
          runbook: operate/runbooks.html#a-lost-seat
      - alert: SmtTimeAhead
        expr: smt_shard_time_ahead_seconds > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The time of the shard of {{ $labels.instance }} is ahead, so its programs' deadlines pass early"
          runbook: operate/runbooks.html#time-that-is-ahead
      - alert: SmtCutsSkipped
        expr: increase(smt_states_fetched_total[10m]) > 0 and on(instance) smt_committee_signing
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has fetched a state, and has not verified the cuts before it"
          runbook: operate/runbooks.html#skipped-cuts
      - alert: SmtProofOverdue
        expr: smt_proof_age_seconds > 1800
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The newest global proof at {{ $labels.instance }} is more than half an hour old"
          runbook: operate/runbooks.html#no-new-proofs
      - alert: SmtHeadersMissing
        expr: smt_epochs_uncertified > 5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The shard of {{ $labels.instance }} makes cuts, but certifies no headers"
          runbook: operate/runbooks.html#no-certified-headers
      - alert: SmtClockWrong
        expr: abs(smt_clock_ahead_seconds) > 0.5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from those of its peers"
          runbook: operate/runbooks.html#a-wrong-clock
      - alert: SmtDiskLow
        expr: smt_disk_free_bytes - smt_disk_reserve_bytes < 2e9
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has less than 2 GB left before it pauses"
          runbook: operate/runbooks.html#a-full-disk
      - alert: SmtDiskSlow
        expr: histogram_quantile(0.5, rate(smt_store_sync_seconds_bucket[5m])) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Most synced writes of {{ $labels.instance }} take longer than 100 ms"
          runbook: operate/runbooks.html#a-slow-disk
      - alert: SmtArchiveGap
        expr: smt_archive_missing_epochs > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.instance }} lacks epochs"
          runbook: operate/runbooks.html#a-gap-in-the-archive
      - alert: SmtArchiveBehind
        expr: smt_archive_lag_seconds > 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.instance }} falls behind its shard"
          runbook: operate/runbooks.html#the-archive-falls-behind
      - alert: SmtFaucetLow
        expr: smt_faucet_balance_units < smt_faucet_daily_units
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The faucet of {{ $labels.instance }} has less than it may pay in a day"
          runbook: operate/runbooks.html#a-new-faucet-key
      - alert: SmtChangeApproved
        expr: smt_approvals > 0
        labels: {severity: info}
        annotations:
          summary: "Seat {{ $labels.replica }} approves new keys, rules or budgets"
          runbook: operate/runbooks.html#an-unexpected-approval
