-- Returns a row if more than half of the server's connections are in use.
SELECT 1 FROM pg_stat_database HAVING 2 * sum(numbackends) > current_setting('max_connections')::integer
