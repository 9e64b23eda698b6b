-- $1 name in hex.
SELECT owner, kind, (date_part('epoch', clock_timestamp() - arrived_at) * 1e6)::bigint, client, permits FROM {queue}
WHERE name = decode($1, 'hex') AND expires_at > now()
ORDER BY arrival LIMIT {size}
