-- Releases an owner's hold, even a revoked one, and notifies the waiters. If a minimum hold
-- remains, a tombstone keeps the lock unavailable for that long.
--
-- KEYS   1  lock
--        2  token counter
-- ARGV   1  owner ID
--        2  remaining minimum hold in ms, or 0
--        3  channel of the lock
--        4  publish mode
-- Reply  if the hold was released, the number of receivers, or -1 if publishing was refused
--        otherwise, the value of the counter as a string, or ""
--
-- A repeated or delayed request writes nothing. Owner IDs are unique, and a tombstone does
-- not match its owner ID.

local lock, owner, minHold = KEYS[1], ARGV[1], tonumber(ARGV[2])

if minHold == 0 then
  if deleteLock(lock, owner) or deleteLock(lock, 'revoked:' .. owner) then
    -- The release stands even if publishing fails.
    return publish(ARGV[4], ARGV[3], '0')
  end
else
  for _, value in ipairs({ owner, 'revoked:' .. owner }) do
    if isHeldBy(lock, value) then
      replaceOwner(lock, value, 'rest:' .. owner)
      -- Set the new expiry and wake the waiters, which may expect a later one.
      redis.call('PEXPIRE', lock, minHold)
      return publish(ARGV[4], ARGV[3], '0')
    end
  end
end
local token = redis.pcall('GET', KEYS[2] or ARGV[#ARGV])
return replicaError(lock) or type(token) == 'string' and token or ''
