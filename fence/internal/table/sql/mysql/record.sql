-- Counting uses changes the row even for an equal token. Under snapshot isolation, a
-- concurrent transaction then fails in this statement, where it can be retried.
INSERT INTO {table} (name, token) VALUES (?, ?)
ON DUPLICATE KEY UPDATE token = GREATEST(token, VALUES(token)), uses = uses + 1
