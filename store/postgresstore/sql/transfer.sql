-- $1 name in hex, $2 old owner, $3 new owner, $4 TTL, $5 client.
UPDATE {locks} SET owner = $3::text, client = $5::text, expires_at = greatest(expires_at, now() + $4::interval)
WHERE {durable} AND name = decode($1, 'hex') AND owner IN ($2::text, $3::text) AND state = 'held' AND expires_at > now()
RETURNING token, {left}
