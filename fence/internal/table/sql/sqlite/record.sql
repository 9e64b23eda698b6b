INSERT INTO {table} (name, token) VALUES (?, ?)
ON CONFLICT (name) DO UPDATE SET token = max(token, excluded.token)
RETURNING max(token, read_token)
