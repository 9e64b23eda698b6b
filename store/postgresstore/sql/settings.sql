SELECT current_setting('fsync')::boolean, current_setting('autovacuum')::boolean,
    (SELECT count(*) FROM pg_stat_replication),
    current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') <> 'local',
    (SELECT sum(numbackends) FROM pg_stat_database), current_setting('max_connections')
