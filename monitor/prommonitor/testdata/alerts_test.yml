# Unit tests for promtool. Each series has one sample a minute, and each test lists all alerts
# that fire.
rule_files:
  - ../alerts.yml

tests:
  - name: only unplanned losses alert
    interval: 1m
    input_series:
      - {series: 'holdfast_losses_total{cause="expired"}', values: 0 0 1x30}
      - {series: 'holdfast_losses_total{cause="gone"}', values: 0 0 1x30}
      - {series: 'holdfast_losses_total{cause="revoked"}', values: 0 0 1x30}
      - {series: 'holdfast_losses_total{cause="max_hold"}', values: 0 0 1x30}
      - {series: 'holdfast_losses_total{cause="closed"}', values: 0 0 1x30}
      - {series: 'holdfast_losses_total{cause="no_progress"}', values: 0 0 1x30}
      - {series: holdfast_deadlocks_total, values: 0 0 1x30}
      - {series: holdfast_leaks_total, values: 0 0 1x30}
    promql_expr_test:
      - expr: &firing count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="HoldfastLockLost", cause="expired"}', value: 1}
          - {labels: '{alertname="HoldfastLockLost", cause="gone"}', value: 1}
          - {labels: '{alertname="HoldfastLeaderStalled", cause="no_progress"}', value: 1}
          - {labels: '{alertname="HoldfastLeaseLeaked"}', value: 1}
          - {labels: '{alertname="HoldfastDeadlock"}', value: 1}
      - {expr: *firing, eval_time: 15m}

  - name: a wait alerts if nothing is acquired
    interval: 1m
    input_series:
      - {series: 'holdfast_calls_waiting{instance="stuck"}', values: 1x20}
      - {series: 'holdfast_wait_duration_seconds_count{instance="stuck", outcome="acquired"}', values: 0x20}
      - {series: 'holdfast_wait_duration_seconds_count{instance="stuck", outcome="timeout"}', values: 0+1x20}
      - {series: 'holdfast_calls_waiting{instance="busy"}', values: 9x20}
      - {series: 'holdfast_wait_duration_seconds_count{instance="busy", outcome="acquired"}', values: 0+1x20}
      - {series: 'holdfast_calls_waiting{instance="idle"}', values: 0x20}
      - {series: 'holdfast_calls_waiting{instance="standby", group="election"}', values: 1x20}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
    alert_rule_test:
      - alertname: HoldfastWaitStuck
        eval_time: 11m
        exp_alerts:
          - exp_labels: {instance: stuck, severity: warning}
            exp_annotations:
              summary: stuck has waited for 10 minutes without getting a lock; find the holder with holdfast ls.

  - name: timeouts alert if they continue behind a long hold, although other locks are acquired
    interval: 1m
    input_series:
      - {series: 'holdfast_blocked_calls_total{instance="stuck"}', values: 0+120x5 600x5}
      - {series: 'holdfast_wait_duration_seconds_count{instance="stuck", outcome="acquired"}', values: 0+900x10}
      - {series: 'holdfast_blocked_calls_total{instance="once"}', values: 0 1x10}
      - {series: 'holdfast_blocked_calls_total{instance="busy"}', values: 0x10}
      - {series: 'holdfast_wait_duration_seconds_count{instance="busy", outcome="timeout"}', values: 0+120x10}
      - {series: 'holdfast_blocked_calls_total{instance="standby", group="election"}', values: 0+1x10}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m}
      - {expr: *firing, eval_time: 4m, exp_samples: [{labels: '{alertname="HoldfastCallsBlocked", instance="stuck"}', value: 1}]}
      - {expr: *firing, eval_time: 8m}

  - name: failures alert if they continue
    interval: 1m
    input_series:
      - {series: 'holdfast_renewal_failures_total{instance="failing"}', values: 0+1x10}
      - {series: 'holdfast_late_renewals_total{instance="late"}', values: 0+1x10}
      - {series: 'holdfast_request_failures_total{instance="lock", operation="acquire"}', values: 0+1x10}
      - {series: 'holdfast_wait_duration_seconds_count{instance="lock", outcome="error"}', values: 0+1x10}
      - {series: 'holdfast_wait_duration_seconds_count{instance="trylock", outcome="error"}', values: 0+1x10}
      - {series: 'holdfast_request_failures_total{instance="unlock", operation="release"}', values: 0+1x10}
      - {series: 'holdfast_wait_duration_seconds_count{instance="contended", outcome="busy"}', values: 0+1x10}
      - {series: 'holdfast_renewal_failures_total{instance="once"}', values: 0 5x10}
      - {series: 'holdfast_request_failures_total{instance="once", operation="acquire"}', values: 0 5x10}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="HoldfastRenewalsFailing", instance="failing"}', value: 1}
          - {labels: '{alertname="HoldfastRenewalsFailing", instance="late"}', value: 1}
          - {labels: '{alertname="HoldfastRequestsFailing", instance="lock"}', value: 1}
          - {labels: '{alertname="HoldfastRequestsFailing", instance="trylock"}', value: 1}
          - {labels: '{alertname="HoldfastRequestsFailing", instance="unlock"}', value: 1}

  - name: the store
    interval: 1m
    input_series:
      - {series: 'holdfast_store_up{instance="down"}', values: 0x10}
      - {series: 'holdfast_store_up{instance="restarted"}', values: 1 1 1 1 1 0 0 1}
      - {series: 'holdfast_store_deadlocks{instance="deadlocked"}', values: 1x10}
      - {series: 'holdfast_store_deadlocks{instance="busy"}', values: 0x10}
      - {series: 'holdfast_store_oldest_blocking_hold_seconds{instance="hung"}', values: 3601+60x10}
      - {series: 'holdfast_store_waiters{instance="hung"}', values: NaN NaN NaN NaN NaN NaN NaN}
      - {series: 'holdfast_store_oldest_hold_seconds{instance="busy"}', values: 3601+60x10}
      - {series: 'holdfast_store_oldest_blocking_hold_seconds{instance="busy"}', values: 60x10}
      - {series: 'holdfast_store_waiters{instance="busy"}', values: 9x10}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m}
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="HoldfastStoreDown", instance="down"}', value: 1}
          - {labels: '{alertname="HoldfastStoreDeadlock", instance="deadlocked"}', value: 1}
          - {labels: '{alertname="HoldfastLongHold", instance="hung"}', value: 1}

  - name: a stuck lock alerts until its hold ends
    interval: 1m
    input_series:
      - {series: 'holdfast_store_lock_blocking_seconds{name="item"}', values: _ 61+60x2 stale}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m}
      - {expr: *firing, eval_time: 1m, exp_samples: [{labels: '{alertname="HoldfastLockStuck", name="item"}', value: 1}]}
      - {expr: *firing, eval_time: 4m}

  - name: shards alert if they are mostly unserved
    interval: 1m
    input_series:
      - {series: 'holdfast_store_shards_unserved{name="retried"}', values: 1 1 1 0 1 1 1 0 1 1 1 0x9}
      - {series: 'holdfast_store_shards_unserved{name="crashed"}', values: 500 0x3 500 0x15}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - {expr: *firing, eval_time: 7m, exp_samples: [{labels: '{alertname="HoldfastShardsUnserved", name="retried"}', value: 1}]}
      - {expr: *firing, eval_time: 15m}

  - name: jobs alert until they recover
    interval: 1m
    input_series:
      - {series: 'holdfast_store_job_overdue{name="stopped"}', values: 1x8 0}
      - {series: 'holdfast_store_job_overdue{name="failing"}', values: 0x9}
      - {series: 'holdfast_store_job_failed{name="failing"}', values: 1x8 0}
      - {series: 'holdfast_store_job_failed{name="retried"}', values: 0 0 1 0x6}
      - {series: 'holdfast_store_jobs_omitted{healthy="true"}', values: 500x9}
      - {series: 'holdfast_store_jobs_omitted{healthy="false"}', values: 3x8 0}
      - {series: 'holdfast_store_jobs_up{instance="fine"}', values: 1 1 0 1x6}
      - {series: 'holdfast_store_jobs_up{instance="blind"}', values: 0x8 1}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m}
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="HoldfastJobOverdue", name="stopped"}', value: 1}
          - {labels: '{alertname="HoldfastJobFailed", name="failing"}', value: 1}
          - {labels: '{alertname="HoldfastJobsOmitted", healthy="false"}', value: 1}
          - {labels: '{alertname="HoldfastJobsUnreadable", instance="blind"}', value: 1}
      - {expr: *firing, eval_time: 9m}

  - name: alerts of jobs outlast a short outage, but not the job
    interval: 1m
    input_series:
      - {series: 'holdfast_store_job_overdue{name="a"}', values: 1 1 stale _ _ 1 stale}
      - {series: 'holdfast_store_job_failed{name="a"}', values: 1 1 stale _ _ 1 stale}
      - {series: 'holdfast_store_jobs_omitted{healthy="false"}', values: 1 1 stale _ _ 1 stale}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 4m, exp_samples: [{labels: '{}', value: 3}]}
      - {expr: *firing, eval_time: 11m}

  # These share a test, because a day takes promtool seconds.
  - name: only a long pause alerts, and a console is missed for only a day
    interval: 1m
    input_series:
      - {series: 'holdfast_store_job_paused{name="forgotten"}', values: 1x1450}
      - {series: 'holdfast_store_job_paused{name="resumed"}', values: 1x600 0x850}
      - {series: 'holdfast_store_up{job="retired"}', values: 1 1 stale}
    promql_expr_test:
      - {expr: *firing, eval_time: 9h, exp_samples: [{labels: '{alertname="HoldfastConsoleDown", job="retired"}', value: 1}]}
      - {expr: *firing, eval_time: 24h5m, exp_samples: [{labels: '{alertname="HoldfastJobPaused", name="forgotten"}', value: 1}]}

  - name: a group without replicas alerts, but not a restart of its only one
    interval: 1m
    input_series:
      - {series: 'holdfast_store_cron_abandoned{name="dead"}', values: 0 1 1 stale 1x6 0x5}
      - {series: 'holdfast_store_cron_abandoned{name="restarted"}', values: 0 1 1 1 1 0x11}
      - {series: 'holdfast_store_cron_abandoned{name="forgotten"}', values: 0 1 1 stale}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="HoldfastCronAbandoned", name="dead"}', value: 1}]}
      - {expr: *firing, eval_time: 11m}

  - name: a console that is gone is missed, but not one that restarts or moves
    interval: 1m
    input_series:
      - {series: 'holdfast_store_up{job="dead", instance="a"}', values: 1 1 stale}
      - {series: 'holdfast_store_up{job="restarted", instance="a"}', values: 1 1 stale _ _ 1x10}
      - {series: 'holdfast_store_up{job="moved", instance="a"}', values: 1 1 stale}
      - {series: 'holdfast_store_up{job="moved", instance="b"}', values: _ _ _ 1x10}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - {expr: *firing, eval_time: 5m, exp_samples: [{labels: '{alertname="HoldfastConsoleDown", job="dead"}', value: 1}]}

  - name: a refused reload alerts until it is repaired
    interval: 1m
    input_series:
      - {series: 'holdfast_store_cron_reload_refused{name="broken"}', values: 0 1 1 stale 1x4 0x5}
      - {series: 'holdfast_store_cron_reload_refused{name="typo"}', values: 0 1 1 0x11}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m}
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="HoldfastCronReloadRefused", name="broken"}', value: 1}]}
      - {expr: *firing, eval_time: 9m}
