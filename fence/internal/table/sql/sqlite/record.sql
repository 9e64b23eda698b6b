INSERT INTO {table} (name, token) VALUES ($1, $2)
ON CONFLICT (name) DO UPDATE SET token = max(token, excluded.token)
RETURNING max(token, read_token)
