-- The connections in use and their limits, for the server, the database and the role. Everybody
-- may see the database and the role of a session.
SELECT count(*), current_setting('max_connections')::integer - current_setting('superuser_reserved_connections')::integer,
    count(*) FILTER (WHERE datname = current_database()), (SELECT datconnlimit FROM pg_database WHERE datname = current_database()),
    count(*) FILTER (WHERE usename = session_user), (SELECT rolconnlimit FROM pg_roles WHERE rolname = session_user)
FROM pg_stat_activity WHERE datid IS NOT NULL AND usesysid IS NOT NULL
