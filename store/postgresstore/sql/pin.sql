-- $1 names, $2 TTLs.
INSERT INTO {locks} AS l (name, state, owner, token, granted_at, expires_at, client)
SELECT name, 'free', '', 0, now(), now() + ttl, '' FROM unnest($1::bytea[], $2::interval[]) AS r (name, ttl)
WHERE {asynchronous}
ON CONFLICT (name) DO UPDATE SET expires_at = greatest(l.expires_at, excluded.expires_at)
