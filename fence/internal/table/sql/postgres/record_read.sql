INSERT INTO {table} AS f (name, token, read_token) VALUES ($1, 0, $2)
ON CONFLICT (name) DO UPDATE SET read_token = GREATEST(f.read_token, excluded.read_token)
RETURNING token
