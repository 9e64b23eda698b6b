-- $1 IDs, $2 names, $3 owners, $4 TTLs, $5 kinds, $6 client, $7 permits, $8 capacities, $9 ages.
INSERT INTO {queue} (id, name, owner, expires_at, kind, shared, arrived_at, client, permits, capacity)
SELECT id, name, owner, now() + ttl, kind, kind = 'read', now() - age, $6::text, permits, capacity
FROM unnest($1::bigint[], $2::bytea[], $3::text[], $4::interval[], $5::text[], $7::integer[], $8::integer[], $9::interval[])
    AS r (id, name, owner, ttl, kind, permits, capacity, age)
WHERE {asynchronous}
ON CONFLICT (id) DO UPDATE SET expires_at = excluded.expires_at
