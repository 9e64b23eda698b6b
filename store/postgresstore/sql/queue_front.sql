-- $1 names.
SELECT r.i, id, owner, (date_part('epoch', expires_at - now()) * 1e6)::bigint, kind, arrival
FROM unnest($1::bytea[]) WITH ORDINALITY AS r (name, i), (VALUES (false), (true)) AS side (shared),
    LATERAL (
        SELECT * FROM {queue} WHERE name = r.name AND shared = side.shared AND expires_at > now()
        ORDER BY arrival LIMIT {size}) AS front
ORDER BY arrival
