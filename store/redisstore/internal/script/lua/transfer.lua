-- Gives a mutex to another owner and extends it to at least a TTL.
--
-- KEYS   1  lock
--        2  optionally, its token counter, which must outlast the hold
-- ARGV   1  old owner ID
--        2  new owner ID
--        3  TTL in ms
--        4  channel of the lock if the hold is adopted, otherwise ""
--        5  publish mode
--        6  the setting of lib/shadow.lua, or ""
--        7  the client's estimate of the server time in µs
-- Reply  {"ok", remaining TTL in ms}, "gone" or "revoked"
--
-- A repeated request finds the new owner. A delayed one finds neither, or only extends the hold.

local lock, from, to = KEYS[1], ARGV[1], ARGV[2]
local first = isHeldBy(lock, from)
if not first and not isHeldBy(lock, to) then
  local revoked = isHeldBy(lock, 'revoked:' .. from) or isHeldBy(lock, 'revoked:' .. to)
  return replicaError(lock) or revoked and 'revoked' or 'gone'
end
-- A repeated request writes too, so that WAIT covers the first copy.
local ttl = math.max(redis.call('PTTL', lock), tonumber(ARGV[3]))
redis.call('PEXPIRE', lock, ttl)
if first then
  replaceOwner(lock, from, to)
  if ARGV[4] ~= '' then -- the waiters must know that the handle is spent; see trace.lua
    publish(ARGV[5], ARGV[4], '0')
  end
end
if removeShadow(ARGV[6], lock, from) then
  redis.pcall('ZADD', shadowKey(ARGV[6], lock), shadowScore(ARGV[6], (serverTime(ARGV[7])), ttl), to)
end
if KEYS[2] then
  keepCounter(KEYS[2], ttl)
end
return { 'ok', ttl }
