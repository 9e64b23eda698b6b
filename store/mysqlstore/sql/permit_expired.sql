SELECT id, name, token, permits FROM $shared s FORCE INDEX (by_expiry)
WHERE name IN ($names) AND expires_at <= $now AND permits > 0 AND $covered
LIMIT ?
