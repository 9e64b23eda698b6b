-- $1 names, $2 lines, $3 IDs, $4 margins, $5 the arrivals from which to read.
SELECT r.i, l.state, l.token, l.remaining, l.owner, l.writes, l.permits, l.oid,
    own.arrival, own.expires_at > now() + r.margin, ahead.tickets, ahead.turns,
    (date_part('epoch', coalesce(own.arrived_at, now()) - ahead.since) * 1e6)::bigint,
    coalesce(own.arrival, ahead.last), ahead.first
FROM unnest($1::bytea[], $2::bytea[], $3::bigint[], $4::interval[], $5::bigint[]) WITH ORDINALITY AS r (name, line, id, margin, low, i)
    LEFT JOIN LATERAL (
        SELECT state, token, {left} AS remaining, owner, {write} AS writes, permits, tableoid AS oid
        FROM {locks} WHERE name = r.name OFFSET 0) AS l ON true
    LEFT JOIN LATERAL (SELECT arrival, arrived_at, expires_at FROM {queue} WHERE id = r.id OFFSET 0) AS own ON true,
    LATERAL (
        SELECT count(*) AS tickets, count(*) FILTER (WHERE NOT shared) AS turns, min(arrived_at) AS since, max(arrival) AS last,
            (array_agg(owner))[1] AS first
        FROM (SELECT owner, shared, arrived_at, arrival FROM {queue}
            WHERE name = r.line AND arrival >= r.low AND arrival < coalesce(own.arrival, 9223372036854775807)
                AND expires_at > now() + r.margin AND owner IS DISTINCT FROM l.owner
            ORDER BY arrival LIMIT {size}) AS earlier) AS ahead
