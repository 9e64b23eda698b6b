UPDATE $locks SET granted_at = GREATEST(granted_at, LEAST($now + ?, token + ?))
WHERE name = X'03' AND granted_at > $now AND $writable
