-- $1 names, $2 the arrivals from which to read, $3 the limit.
SELECT r.i, id, owner, (date_part('epoch', expires_at - now()) * 1e6)::bigint, kind, arrival, permits, capacity
FROM unnest($1::bytea[], $2::bigint[]) WITH ORDINALITY AS r (name, low, i),
    LATERAL (
        SELECT * FROM {queue} AS q
        WHERE name = r.name AND arrival >= low AND expires_at > now() AND (SELECT expires_at > now() FROM {shared} WHERE id = q.id) IS NOT TRUE
        ORDER BY arrival LIMIT $3::bigint) AS front
ORDER BY arrival
