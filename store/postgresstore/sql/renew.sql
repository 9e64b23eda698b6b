-- $1 names, $2 owners, $3 TTLs.
UPDATE {locks} SET expires_at = greatest(expires_at, now() + ($3::interval[])[{index}])
WHERE {durable} AND name = ANY ($1::bytea[]) AND owner = ($2::text[])[{index}]
    AND state = 'held' AND expires_at > now()
RETURNING {index}, {left}
