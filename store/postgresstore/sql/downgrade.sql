-- $1 name in hex, $2 owner, $3 ID, $4 client.
WITH cover AS (
    UPDATE {locks} SET state = 'shared', owner = 'readers', client = '', shared_from = token
    WHERE {durable} AND name = decode($1, 'hex') AND owner = $2 AND state = 'held' AND expires_at > now()
    RETURNING *, {notify}
)
INSERT INTO {shared} (id, name, state, owner, token, granted_at, expires_at, client)
SELECT $3::bigint, name, 'held', $2, token, granted_at, expires_at, $4::text FROM cover
ON CONFLICT (id) DO UPDATE SET state = 'held', token = excluded.token, granted_at = excluded.granted_at, expires_at = excluded.expires_at
RETURNING true
