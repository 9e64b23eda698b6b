-- Like acquire.sql, but it also takes tokens from a row that is shared.
INSERT INTO $locks (name, owner, expires_at, token, shared_from, request, client, state, granted_at)
SELECT $name, 'readers', $now + $ttl,
  LAST_INSERT_ID(GREATEST(token_floor + 1, CAST(? AS SIGNED) + 1, $now) + CAST(? AS SIGNED)),
  GREATEST(token_floor + 1, CAST(? AS SIGNED) + 1, $now), ?, X'', 'shared', $now
FROM $meta $batch
WHERE id = 1 AND version = 1 AND $writable
LOCK IN SHARE MODE
ON DUPLICATE KEY UPDATE
  -- Readers that are not yet covered stay valid until there is an exclusive grant.
  shared_from = IF($free AND owner <> 'readers', GREATEST(token + 1, VALUES(shared_from)), shared_from),
  token = IF($free OR state = 'shared', LAST_INSERT_ID(GREATEST(token + 1 + CAST(? AS SIGNED), VALUES(token))), token + LAST_INSERT_ID(token - token)),
  wanted_at = IF($free OR state = 'shared' OR wanted_at > granted_at - 500000, wanted_at, VALUES(granted_at)),
  request = IF($free OR state = 'shared', VALUES(request), request),
  owner = IF($free, VALUES(owner), owner),
  client = IF($free, VALUES(client), client),
  granted_at = IF($free, VALUES(granted_at), granted_at),
  expires_at = IF($free OR state = 'shared' AND expires_at < VALUES(expires_at), VALUES(expires_at), expires_at),
  state = IF($free OR request = VALUES(request), VALUES(state), state)
