INSERT INTO {table} (name, token, read_token) VALUES ($1, 0, $2)
ON DUPLICATE KEY UPDATE read_token = GREATEST(read_token, $2)
