-- $1 names.
SELECT r.i, id, owner, (date_part('epoch', expires_at - now()) * 1e6)::bigint, kind, arrival, permits, capacity
FROM unnest($1::bytea[]) WITH ORDINALITY AS r (name, i),
    LATERAL (SELECT * FROM {queue} AS q WHERE name = r.name AND expires_at > now() AND {filter} ORDER BY arrival LIMIT {size}) AS front
ORDER BY arrival
