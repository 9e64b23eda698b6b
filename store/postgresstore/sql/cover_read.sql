-- $1 names. The transaction that last wrote a row identifies its version.
SELECT {index}, state, token, {left}, owner, {write}, l.xmin::text, reader,
    (date_part('epoch', expires_at - reader_expires_at) * 1e6)::bigint
FROM {locks} AS l LEFT JOIN LATERAL (
    SELECT owner, expires_at FROM {shared}
    WHERE l.state = 'shared' AND name = l.name AND expires_at > now() AND token >= l.shared_from
    ORDER BY expires_at DESC LIMIT 1) AS s (reader, reader_expires_at) ON true
WHERE name = ANY ($1::bytea[])
