-- $1 name in hex.
SELECT q.owner, kind, (date_part('epoch', clock_timestamp() - arrived_at) * 1e6)::bigint, q.client, q.permits
FROM {queue} AS q LEFT JOIN LATERAL (SELECT owner FROM {locks} WHERE name = q.name OFFSET 0) AS l ON true
WHERE q.name = decode($1, 'hex') AND {waits}
ORDER BY arrival LIMIT {size}
