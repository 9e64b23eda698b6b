UPDATE $queue FORCE INDEX (PRIMARY) SET expires_at = $now + ? WHERE id IN ($ids) AND $writable
