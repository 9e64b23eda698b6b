-- $1 and $2 are the first and last name, in hex. Only clients of v0.2.0 have IDs from 0 up.
SELECT encode(name, 'hex'), state, token, {left}, owner,
    (date_part('epoch', clock_timestamp() - granted_at) * 1e6)::bigint, client, permits,
    (0 <= ANY (waiters) IS TRUE)::integer
FROM {locks} AS l
WHERE name BETWEEN decode($1, 'hex') AND decode($2, 'hex') AND {live}
