-- Like renew.lua, but for the holds of read-write locks.
--
-- KEYS   the locks and then their stems; see holds.lua

local reply, written = { now }, false
local count = #KEYS / 2
for i = 1, count do
  local l, owner, ttl = { lock = KEYS[i], stem = KEYS[count + i] }, ARGV[2 * i], tonumber(ARGV[2 * i + 1])
  local field, _, revoked = ownHold(l, owner)
  if not field or revoked then
    reply[i + 1] = revoked and -3 or missingResult(ARGV[2 * count + 2], l.lock, owner)
  else
    local left = redis.call('PTTL', recordKey(l, owner))
    reply[i + 1] = ttl > 0 and extendOwnHold(l, owner, field, ttl) or math.max(left, 0)
    written = written or left < ttl
    extendShadow(ARGV[2 * count + 2], l.lock, owner, now, reply[i + 1])
  end
end
return not written and replicaError(KEYS[1]) or reply
