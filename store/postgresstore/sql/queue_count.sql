-- $1 and $2 are the first and last name, in hex.
SELECT encode(q.name, 'hex'), count(*)
FROM {queue} AS q LEFT JOIN LATERAL (SELECT owner FROM {locks} WHERE name = q.name OFFSET 0) AS l ON true
WHERE q.name BETWEEN decode($1, 'hex') AND decode($2, 'hex') AND {waits}
GROUP BY q.name
