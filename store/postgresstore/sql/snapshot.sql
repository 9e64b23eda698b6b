-- Returns what keeps the most old rows of this database, and for how many transactions. The
-- times of other roles' sessions are hidden, but these columns are not.
SELECT holder, age(oldest) FROM (
    SELECT 'the session with process ID ' || pid, coalesce(backend_xmin, backend_xid) FROM pg_stat_activity
    WHERE (datname = current_database() OR datid IS NULL) AND pid <> pg_backend_pid() AND backend_type IS DISTINCT FROM 'autovacuum worker'
    UNION ALL SELECT 'the replication slot ' || slot_name, xmin FROM pg_replication_slots
    UNION ALL SELECT 'a prepared transaction', transaction FROM pg_prepared_xacts WHERE database = current_database()
) AS t (holder, oldest)
WHERE oldest IS NOT NULL ORDER BY 2 DESC LIMIT 1
