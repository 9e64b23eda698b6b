-- $1 names, $2 highest versions to replace, $3 new versions, $4 data, $5 TTLs.
--
-- A condition that fails in the snapshot costs no write.
INSERT INTO {values} AS v (name, version, data, written_at, expires_at)
SELECT name, version, data, clock_timestamp(), clock_timestamp() + nullif(ttl, '0')
FROM unnest($1::bytea[], $2::bigint[], $3::bigint[], $4::bytea[], $5::interval[]) AS r (name, at_most, version, data, ttl)
WHERE {durable} AND at_most >= coalesce((SELECT v.version FROM {values} AS v WHERE v.name = r.name AND {kept}), 0)
ON CONFLICT (name) DO UPDATE SET
    version = excluded.version, data = excluded.data, written_at = clock_timestamp(), expires_at = excluded.expires_at
WHERE v.version <= ($2::bigint[])[width_bucket(v.name, $1::bytea[])] OR NOT {kept}
RETURNING {index}, pg_notify('{table}', encode(sha256(name), 'hex') || ':' || version)::text
