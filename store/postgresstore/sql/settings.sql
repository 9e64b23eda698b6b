SELECT current_setting('fsync')::boolean, current_setting('autovacuum')::boolean,
    (SELECT count(*) FROM pg_stat_replication),
    current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') <> 'local',
    pg_notification_queue_usage() >= 0.5
