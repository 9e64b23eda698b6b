-- Reads the state of a lock. It writes nothing.
--
-- KEYS   1  lock
--        2  token counter
-- ARGV   1  the client's estimate of the server time in µs
--        2  the setting of lib/shadow.lua, or ""
-- Reply  {time, entry}. The entry is 0 if the lock is free, otherwise
--        {owner ID, PTTL, token or "", content code or ""}
--
-- An evicted hold is shown as revoked: it cannot be renewed, but keeps others out until it ends.

local err = replicaError(KEYS[1])
if err then
  return err
end
local now = serverTime(ARGV[1])
local owner, content, rwOwner = readLock(KEYS[1])
if owner == nil then
  local last = ARGV[2] ~= '' and redis.pcall('ZRANGE', shadowKey(ARGV[2], KEYS[1]), '-1', '-1', 'WITHSCORES') or {}
  if last[1] and last[2] + 0 > now and mayBeEvicted(ARGV[2], last[2] + 0) then
    return { now, { 'revoked:' .. last[1], math.ceil((last[2] - now) / 1000), '', '' } }
  end
  return { now, 0 }
end
local token = holdToken(KEYS[2] or ARGV[#ARGV], owner or '') or ''
if owner then
  owner = string.sub(owner, 1, 600)
end
return { now, { owner or rwOwner or '', redis.call('PTTL', KEYS[1]), string.sub(token, 1, 64), content or '' } }
