INSERT INTO {table} (name, token, read_token) VALUES (?, 0, ?)
ON CONFLICT (name) DO UPDATE SET read_token = max(read_token, excluded.read_token)
RETURNING token
