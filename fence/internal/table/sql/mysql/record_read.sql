INSERT INTO {table} (name, token, read_token) VALUES (?, 0, ?)
ON DUPLICATE KEY UPDATE read_token = GREATEST(read_token, VALUES(read_token)), uses = uses + 1
