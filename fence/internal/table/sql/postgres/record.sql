-- The row is written even for an equal token, so that a transaction whose snapshot
-- predates this one fails instead of reading old data.
--
-- Without a lock_timeout, a paused holder would block this statement forever. So VALUES sets one,
-- and RETURNING takes it back. The odd millisecond tells it from the user's own.
INSERT INTO {table} AS f (name, token) VALUES ($1, CAST($2 AS bigint) + 0 * length(
  set_config('lock_timeout', COALESCE(NULLIF(current_setting('lock_timeout'), '0'), '50001ms'), true)
))
ON CONFLICT (name) DO UPDATE SET token = GREATEST(f.token, excluded.token)
RETURNING GREATEST(token, read_token) + 0 * length(
  set_config('lock_timeout', COALESCE(NULLIF(current_setting('lock_timeout'), '50001ms'), '0'), true)
)
