-- $1 names. An expired ticket counts, because its owner can return.
SELECT (SELECT arrival FROM {queue} WHERE name = r.name ORDER BY arrival LIMIT 1)
FROM unnest($1::bytea[]) WITH ORDINALITY AS r (name, i) ORDER BY i
