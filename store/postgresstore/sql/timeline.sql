-- Aurora has none of these functions.
SELECT {server}, left(pg_walfile_name(pg_current_wal_lsn()), 8), pg_last_wal_replay_lsn() IS NULL
