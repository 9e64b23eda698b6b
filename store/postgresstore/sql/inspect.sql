-- $1 and $2 are the first and last name, in hex.
SELECT encode(name, 'hex'), state, token, {left}, owner,
    (date_part('epoch', clock_timestamp() - granted_at) * 1e6)::bigint, client, permits
FROM {locks} AS l
WHERE name BETWEEN decode($1, 'hex') AND decode($2, 'hex') AND {live}
