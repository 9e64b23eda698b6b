INSERT INTO {table} (name, token, read_token) VALUES ($1, 0, $2)
ON CONFLICT (name) DO UPDATE SET read_token = max(read_token, excluded.read_token)
RETURNING token
