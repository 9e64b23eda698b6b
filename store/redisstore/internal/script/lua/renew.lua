-- Extends several holds to at least their TTLs.
--
-- KEYS   the locks and then, optionally, their token counters, which must outlast the holds
-- ARGV   1  the client's estimate of the server time in µs
--        Then, for each lock, the owner ID and the TTL in ms. A TTL of 0 only checks the
--        hold, even if its key has no TTL.
--        Then, if the server evicts, the setting of lib/shadow.lua.
-- Reply  {time, result...}, with one result per lock: the remaining TTL in ms, -2 if the
--        owner does not hold the lock, -4 if only its shadow is left, or -3 if the hold was revoked
--
-- The script checks the owner and never creates or shortens a hold. A repeated or delayed
-- request is therefore harmless, even after an extension.

local reply, written = { (serverTime(ARGV[1])) }, false
local count = math.floor((#ARGV - 1) / 2)
for i = 1, count do
  local lock, counter, owner, ttl = KEYS[i], KEYS[count + i], ARGV[2 * i], tonumber(ARGV[2 * i + 1])
  if isHeldBy(lock, owner) then
    local remaining = redis.call('PTTL', lock)
    if ttl > 0 and remaining < ttl then
      redis.call('PEXPIRE', lock, ttl)
      remaining, written = ttl, true
      if counter then
        keepCounter(counter, ttl)
      end
    end
    reply[i + 1] = math.max(remaining, 0)
    extendShadow(ARGV[2 * count + 2], lock, owner, reply[1], remaining)
  elseif isHeldBy(lock, 'revoked:' .. owner) then
    reply[i + 1] = -3
  else
    reply[i + 1] = missingResult(ARGV[2 * count + 2], lock, owner)
  end
end
return not written and replicaError(KEYS[1]) or reply
