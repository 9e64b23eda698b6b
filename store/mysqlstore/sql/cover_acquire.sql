-- Like acquire.sql, but it also takes tokens from a cover with the same owner.
INSERT INTO $locks (name, owner, expires_at, token, shared_from, request, client, state, granted_at)
SELECT $name, $owner, $now + $ttl,
  LAST_INSERT_ID(GREATEST(token_floor + 1, CAST(? AS SIGNED) + 1, $least) + CAST(? AS SIGNED)),
  GREATEST(token_floor + 1, CAST(? AS SIGNED) + 1, $least), ?, X'', 'shared', $now
FROM $meta $batch
WHERE id = 1 AND version = 2 AND $writable AND $open
LOCK IN SHARE MODE
ON DUPLICATE KEY UPDATE
  -- Readers that are not yet covered stay valid until there is a grant of another kind.
  -- Permits do not, because their count starts again.
  shared_from = IF($free AND (owner <> 'readers' OR VALUES(owner) <> 'readers'), GREATEST(token + 1, VALUES(shared_from)), shared_from),
  permits = IF($free, 0, permits),
  token = IF($free OR $joins, LAST_INSERT_ID(GREATEST(token + 1 + CAST(? AS SIGNED), VALUES(token))), token + LAST_INSERT_ID(token - token)),
  wanted_at = IF($free OR $joins OR wanted_at > granted_at - 500000, wanted_at, VALUES(granted_at)),
  request = IF($free OR $joins, VALUES(request), request),
  owner = IF($free, VALUES(owner), owner),
  client = IF($free, VALUES(client), client),
  granted_at = IF($free, VALUES(granted_at), granted_at),
  expires_at = IF($free OR $joins AND expires_at < VALUES(expires_at), VALUES(expires_at), expires_at),
  state = IF($free OR request = VALUES(request), VALUES(state), state)
