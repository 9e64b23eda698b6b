-- A locking read sees the current row, whatever the snapshot.
SELECT GREATEST(token, read_token) FROM {table} WHERE name = $1 FOR UPDATE
