-- A value is the string "VERSION TTL DATA". VERSION has 19 digits and is compared as text,
-- because Lua numbers are exact only up to 2^53. TTL is the one in ms that the value was
-- written with, or 0. The value's age is that minus the key's remaining TTL.
--
-- On a server that evicts, KEYS[2] is the value's shadow: a sorted set without a TTL, whose one member is
-- the value, scored by its expiry in server µs. The last two arguments are then the client's estimate
-- of the server time in µs and the index of shadows; see lib/eviction.lua.
--
-- The reply of both operations is {"ok", value or "", PTTL}, or {"corrupt"}.

local key = KEYS[1]
local stored = redis.pcall('GET', key)
if type(stored) == 'table' and string.sub(stored.err, 1, 9) ~= 'WRONGTYPE' then
  -- Repeat the command to raise its error.
  redis.call('GET', key)
end
if stored and (type(stored) == 'table' or string.find(stored, ' ', 1, true) ~= 20 or not string.find(stored, '^%d+ %d+ ')) then
  return replicaError(key) or { 'corrupt' }
end

local left, shadow = stored and redis.call('PTTL', key) or -2, KEYS[2]
local now = shadow and serverTime(ARGV[#ARGV - 1])
local copy = shadow and redis.pcall('ZRANGE', shadow, '0', '0', 'WITHSCORES') or {}
if not stored and copy[1] and copy[2] - now >= 1000 then
  stored, left = copy[1], math.floor((copy[2] - now) / 1000)
end

-- copyValue updates the shadow. ttl is in ms, or at most 0 for a value that needs none.
local function copyValue(value, ttl)
  if copy[1] then
    redis.pcall('ZREMRANGEBYSCORE', shadow, '-inf', '+inf')
  end
  local expiry = string.format('%.0f', now + 1000 * ttl)
  if ttl > 0 and redis.pcall('ZADD', shadow, expiry, value) == 1 then
    -- While a slot moves, a second index would stop the move.
    redis.pcall('ZADD', ARGV[#ARGV], copy[1] and 'XX' or 'CH', expiry, shadow)
  end
end
