-- The shared lock on the floor lasts until the commit, so a sweep cannot delete a row
-- with a higher token between the read of the floor and the insert.
INSERT INTO $locks (name, owner, expires_at, token, request, client, state, granted_at)
SELECT $name, $owner, $now + $ttl,
  LAST_INSERT_ID(GREATEST(token_floor + 1, CAST(? AS SIGNED) + 1, $now) + CAST(? AS SIGNED)), ?, UNHEX(?), 'held', $now
FROM $meta $batch
WHERE id = 1 AND version = 2 AND $writable AND $open
LOCK IN SHARE MODE
-- Depending on sql_mode, an assignment sees the old or the new values of those before
-- it. This order works with both. LAST_INSERT_ID returns a new grant's token, or else 0;
-- a constant 0 could be evaluated in advance.
ON DUPLICATE KEY UPDATE
  token = IF($free, LAST_INSERT_ID(GREATEST(token + 1 + CAST(? AS SIGNED), VALUES(token))), token + LAST_INSERT_ID(token - token)),
  wanted_at = IF($free OR $ours OR wanted_at > granted_at - 500000, wanted_at, VALUES(granted_at)),
  request = IF($free OR $ours, VALUES(request), request),
  owner = IF($free, VALUES(owner), owner),
  client = IF($free, VALUES(client), client),
  granted_at = IF($free, VALUES(granted_at), granted_at),
  expires_at = IF($free OR $ours AND expires_at < VALUES(expires_at), VALUES(expires_at), expires_at),
  state = IF($free OR request = VALUES(request), VALUES(state), state)
