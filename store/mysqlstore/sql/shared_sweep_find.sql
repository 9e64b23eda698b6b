-- A DELETE with this condition would lock the rows of all readers. A hold that its cover
-- still counts must stay until its permits are subtracted.
SELECT id FROM $shared s WHERE expires_at < $now - ? AND (permits > 0 AND $covered) IS NOT TRUE LIMIT 20000
