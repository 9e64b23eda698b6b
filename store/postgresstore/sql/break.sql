-- $1 name in hex, $2 owner, $3 token, $4 whether to free the lock.
UPDATE {locks} AS l SET
    state = CASE WHEN $4::boolean THEN 'free' WHEN state = 'held' THEN 'revoked' ELSE state END,
    expires_at = CASE WHEN $4::boolean THEN now() ELSE expires_at END
WHERE {durable} AND name = decode($1, 'hex') AND owner = $2 AND token = $3 AND {live}
RETURNING {notify}
