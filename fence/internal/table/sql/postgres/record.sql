-- The row is written even for an equal token, so that a transaction whose snapshot
-- predates this one fails instead of reading old data.
INSERT INTO {table} AS f (name, token) VALUES ($1, $2)
ON CONFLICT (name) DO UPDATE SET token = GREATEST(f.token, excluded.token)
RETURNING GREATEST(token, read_token)
