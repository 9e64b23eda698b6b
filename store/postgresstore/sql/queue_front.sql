-- $1 names, $2 the arrivals from which to read.
SELECT r.i, id, owner, (date_part('epoch', expires_at - now()) * 1e6)::bigint, kind, arrival, permits, capacity,
    (date_part('epoch', now() - arrived_at) * 1e6)::bigint
FROM unnest($1::bytea[], $2::bigint[]) WITH ORDINALITY AS r (name, low, i),
    LATERAL (SELECT * FROM {queue} AS q WHERE name = r.name AND arrival >= low AND expires_at > now() AND {filter}
        ORDER BY arrival LIMIT {size}) AS front
ORDER BY arrival
