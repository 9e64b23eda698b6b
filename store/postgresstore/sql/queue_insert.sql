-- $1 IDs, $2 names, $3 owners, $4 TTLs.
INSERT INTO {queue} (id, name, owner, expires_at)
SELECT id, name, owner, now() + ttl
FROM unnest($1::bigint[], $2::bytea[], $3::text[], $4::interval[]) AS r (id, name, owner, ttl)
WHERE {asynchronous}
ON CONFLICT (id) DO UPDATE SET expires_at = excluded.expires_at
