-- $1 names, $2 versions, $3 the time to subtract, or 0 to free the lock.
UPDATE {locks} SET
    state = CASE WHEN ($3::interval[])[{index}] = '0' THEN 'free' ELSE state END,
    expires_at = CASE WHEN ($3::interval[])[{index}] = '0' THEN now() ELSE expires_at - ($3::interval[])[{index}] END
WHERE {asynchronous} AND name = ANY ($1::bytea[]) AND xmin::text = ($2::text[])[{index}] AND state = 'shared'
RETURNING CASE WHEN state = 'free' THEN {notify} END
