SELECT current_setting('fsync')::boolean, current_setting('autovacuum')::boolean,
    (SELECT count(*) FROM pg_stat_replication),
    current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') <> 'local',
    pg_notification_queue_usage() >= 0.5,
    -- The standbys. Only the sender of a logical subscriber has a database.
    (SELECT count(*) FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid)
        WHERE a.datid IS NULL AND r.application_name NOT IN ('pg_basebackup', 'pg_receivewal'))
