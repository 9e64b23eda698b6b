UPDATE $meta SET swept_at = $now WHERE id = 1 AND ABS($now - swept_at) >= ? AND $writable
