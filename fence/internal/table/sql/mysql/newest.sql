-- A locking read sees the current row, whatever the snapshot. The second number is that of origin.sql.
SELECT CONCAT(GREATEST(token, read_token), ' ', uses >> 30) FROM {table} WHERE name = $1 FOR UPDATE
