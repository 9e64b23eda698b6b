-- This locks the row without changing it, so a plain read still sees the snapshot's version.
INSERT INTO {table} (name, token) VALUES ($1, 0) ON DUPLICATE KEY UPDATE token = token
