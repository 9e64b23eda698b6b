SELECT
  (SELECT coalesce(sum(calls), 0)::bigint FROM pg_stat_statements),
  (SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend' AND usename <> current_user)
