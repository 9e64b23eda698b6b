-- $1 names, $2 how far back to look for expired holds. Each name has a row, so that the reply always has the clock.
SELECT r.i, state, token, {left}, owner, {write}, permits, holder,
    (date_part('epoch', holder_expires_at - clock_timestamp()) * 1e6)::bigint,
    (SELECT permits > 0 FROM {shared}
        WHERE l.state = 'shared' AND name = l.name AND expires_at <= now() AND token >= l.shared_from
            AND expires_at > now() - $2::interval
        ORDER BY expires_at DESC LIMIT 1),
    {clock}
FROM unnest($1::bytea[]) WITH ORDINALITY AS r (name, i)
    LEFT JOIN LATERAL (SELECT * FROM {locks} WHERE name = r.name OFFSET 0) AS l ON true
    LEFT JOIN LATERAL (
        SELECT owner, expires_at FROM {shared}
        WHERE l.state = 'shared' AND name = l.name AND expires_at > now() AND token >= l.shared_from
        ORDER BY expires_at LIMIT 1) AS s (holder, holder_expires_at) ON true
