-- $1 line in hex, $2 arrival, $3 margin.
SELECT id FROM {queue}
WHERE name = decode($1, 'hex') AND arrival < $2::bigint AND expires_at > now() + $3::interval
ORDER BY arrival LIMIT {size}
