-- record.sql explains the timeout.
INSERT INTO {table} AS f (name, token, read_token) VALUES ($1, 0, CAST($2 AS bigint) + 0 * length(
  set_config('lock_timeout', COALESCE(NULLIF(current_setting('lock_timeout'), '0'), '50001ms'), true)
))
ON CONFLICT (name) DO UPDATE SET read_token = GREATEST(f.read_token, excluded.read_token)
RETURNING token + 0 * length(
  set_config('lock_timeout', COALESCE(NULLIF(current_setting('lock_timeout'), '50001ms'), '0'), true)
)
