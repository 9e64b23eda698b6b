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

      - alert: HoldfastLeaderStalled
        expr: increase(holdfast_losses_total{cause="no_progress"}[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "A leader on {{ $labels.instance }} made no progress and stepped down; find where its loop hangs."

      # A program that locks for its whole life avoids this hint by deferring Unlock.
      - alert: HoldfastLeaseLeaked
        expr: increase(holdfast_leaks_total[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} dropped a lease, whose lock stays held; look for a missing Unlock."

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

      # This finds a stuck lock without a console, and also one whose waiters the store cannot show.
      # "for" exceeds the range, so a single timeout does not fire.
      - alert: HoldfastCallsBlocked
        expr: increase(holdfast_blocked_calls_total{group!="election"}[2m]) > 0
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "Calls on {{ $labels.instance }} keep timing out behind a long hold; their errors name the lock and its holder."

      # The median ignores the moves of shards, and the moments in which a failing one is retried.
      - alert: HoldfastShardsUnserved
        expr: quantile_over_time(0.5, holdfast_store_shards_unserved[5m]) >= 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Shards of the group {{ $labels.name }} stay unserved; holdfast show names them, and the workers' logs have the cause."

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

      # Without a console, all other alerts of this group end. One that was never scraped is not missed,
      # and one that is retired is missed for a day.
      # After you retire a console or rename its scrape job, silence the old "job" label for that day.
      - alert: HoldfastConsoleDown
        expr: count by (job) (count_over_time(holdfast_store_up[1d])) unless count by (job) (holdfast_store_up)
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "No console of the scrape job {{ $labels.job }} answers, so no alert on the store or its jobs can fire; start holdfast serve."

      - alert: HoldfastStoreDeadlock
        expr: holdfast_store_deadlocks > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The console on {{ $labels.instance }} shows a deadlock; stop one member or revoke its lock."

      # A lock has this series once one hold has had waiters for a minute, or a job's run for an hour.
      # Stand-bys count too, unless they wait in an election.
      - alert: HoldfastLockStuck
        expr: holdfast_store_lock_blocking_seconds >= 60
        labels:
          severity: warning
        annotations:
          summary: "One hold of {{ $labels.name }} has kept callers waiting within the last three minutes; holdfast show NAME names the holder."

      # On a store that cannot count waiters, every long hold counts.
      - alert: HoldfastLongHold
        expr: holdfast_store_oldest_blocking_hold_seconds > 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The console on {{ $labels.instance }} shows a hold older than an hour that may keep others waiting; check whether its holder hangs."

      # In the next four rules, last_over_time keeps an alert firing while a few scrapes or
      # reads of the store fail.
      # This one ends with the next scheduled run, a pause or, except with --overlap, a successful
      # "holdfast cron --run" with the deployed crontab. For a deleted job that is not forgotten,
      # it lasts for 90 days from the first missed tick.
      - alert: HoldfastJobOverdue
        expr: last_over_time(holdfast_store_job_overdue[5m]) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The job {{ $labels.name }} has not started for a tick; holdfast jobs NAME shows whether its last run hangs, or no replica has it."

      # The gauge stays 1 during the next attempt or run, until one succeeds. That may be a manual run.
      - alert: HoldfastJobFailed
        expr: last_over_time(holdfast_store_job_failed[5m]) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The job {{ $labels.name }} failed, was interrupted or could not start; holdfast jobs NAME has the details."

      # A paused job is never overdue, so nothing else reports a forgotten pause.
      - alert: HoldfastJobPaused
        expr: last_over_time(holdfast_store_job_paused[5m]) == 1
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: "The job {{ $labels.name }} has been paused for a day; holdfast jobs --resume NAME ends the pause."

      # Healthy jobs are omitted first, and get their series when they fail or become overdue.
      - alert: HoldfastJobsOmitted
        expr: last_over_time(holdfast_store_jobs_omitted{healthy="false"}[5m]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} overdue or failed jobs have no alert of their own; see the Jobs page on {{ $labels.instance }}."

      # The gauge is also 1 while a group's only replica restarts. "for" exceeds the range, so that does
      # not fire even if the console restarts with it.
      # The alert also ends if all jobs are paused, and two minutes after they are forgotten.
      - alert: HoldfastCronAbandoned
        expr: last_over_time(holdfast_store_cron_abandoned[2m]) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The cron group {{ $labels.name }} has no live replica; start one, or retire it with holdfast jobs --forget '{{ $labels.name }}/*'."

      - alert: HoldfastCronReloadRefused
        expr: last_over_time(holdfast_store_cron_reload_refused[5m]) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "A replica of the cron group {{ $labels.name }} has refused its changed crontab; repair the file before a restart, as its log says."

      - alert: HoldfastJobsUnreadable
        expr: holdfast_store_jobs_up == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The console on {{ $labels.instance }} cannot read the jobs, so their alerts cannot fire; its Jobs page has the error."
