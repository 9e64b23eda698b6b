-- The condition is always true, but fails on a table that has other columns.
INSERT INTO {meta} (id, version, token_floor, swept_at)
SELECT 1, 2, 0, now()
WHERE NOT EXISTS (SELECT name, state, owner, token, granted_at, expires_at, client, waiters FROM {locks} LIMIT 0)
ON CONFLICT (id) DO NOTHING;
