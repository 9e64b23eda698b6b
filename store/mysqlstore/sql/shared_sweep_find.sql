-- A DELETE with this condition would lock the rows of all readers.
SELECT id FROM $shared WHERE expires_at < $now - ? LIMIT 20000
