UPDATE {queue} SET expires_at = now() + $2::interval
WHERE {asynchronous} AND id = ANY ($1::bigint[])
RETURNING true
