-- Like inspect.sql.
SELECT encode(name, 'hex'), state, token, {left}, owner,
    (date_part('epoch', clock_timestamp() - granted_at) * 1e6)::bigint, client, permits
FROM {shared} AS s
WHERE name BETWEEN decode($1, 'hex') AND decode($2, 'hex') AND expires_at > now() AND {covered}
