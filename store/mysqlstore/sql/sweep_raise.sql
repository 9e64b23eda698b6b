UPDATE $meta SET token_floor = GREATEST(token_floor, CAST(? AS SIGNED)) WHERE id = 1 AND $writable
