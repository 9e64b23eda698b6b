# Alert rules for Holdfast. Add this file to rule_files in prometheus.yml, and adjust the
# durations to your jobs. See docs/guides/monitoring.md.
groups:
  # Metrics of package prommonitor.
  - name: holdfast-library
    rules:
      - alert: HoldfastLockLost
        expr: increase(holdfast_losses_total{cause=~"expired|gone"}[10m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} lost a lock while using it; check the store, and the work for a second holder."

      - alert: HoldfastLeaseLeaked
        expr: increase(holdfast_losses_total{cause="leaked"}[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} dropped a lease; find the missing Unlock."

      - alert: HoldfastDeadlock
        expr: increase(holdfast_deadlocks_total[10m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "A call on {{ $labels.instance }} was in a deadlock; its log or holdfast ls shows the members."

      # Standby candidates wait for as long as the leader lives, so map elections to the
      # group "election".
      - alert: HoldfastWaitStuck
        expr: |
          holdfast_calls_waiting{group!="election"} > 0
          unless ignoring (outcome) increase(holdfast_wait_duration_seconds_count{outcome="acquired"}[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has waited for 10 minutes without getting a lock; find the holder with holdfast ls."

      # In the next two rules, "for" exceeds the range, so a single failure does not fire.
      - alert: HoldfastRenewalsFailing
        expr: increase(holdfast_renewal_failures_total[5m]) > 0 or increase(holdfast_late_renewals_total[5m]) > 0
        for: 6m
        labels:
          severity: warning
        annotations:
          summary: "Renewals on {{ $labels.instance }} keep failing or coming late; check the store and the machine's load."

      - alert: HoldfastRequestsFailing
        expr: |
          sum without (operation) (increase(holdfast_request_failures_total[5m])) > 0
          or sum without (outcome) (increase(holdfast_wait_duration_seconds_count{outcome="error"}[5m])) > 0
        for: 6m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps failing to acquire or release locks; run holdfast doctor."

  # Metrics of holdfast serve and package console.
  - name: holdfast-store
    rules:
      - alert: HoldfastStoreDown
        expr: holdfast_store_up == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The console on {{ $labels.instance }} cannot read the store; run holdfast doctor."

      - alert: HoldfastStoreDeadlock
        expr: holdfast_store_deadlocks > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The console on {{ $labels.instance }} shows a deadlock; stop one member or revoke its lock."

      - alert: HoldfastLongHold
        expr: holdfast_store_oldest_hold_seconds > 3600 and holdfast_store_waiters > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The console on {{ $labels.instance }} shows waiters and a hold older than an hour; check whether its holder hangs."
