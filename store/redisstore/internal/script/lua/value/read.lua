-- A value is the string "VERSION TTL DATA". VERSION has 19 digits and is compared as text,
-- because Lua numbers are exact only up to 2^53. TTL is the one in ms that the value was
-- written with, or 0. The value's age is that minus the key's remaining TTL.
--
-- On a server that evicts, KEYS[2] is the value's shadow: a sorted set without a TTL, whose one member is
-- a copy, scored by its expiry in server µs. The last two arguments are then the client's estimate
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

-- neededFor returns for how many ms after its write a value must outlast an eviction. Shadows cannot be
-- evicted, so with a run or an election for each user, needless ones would fill the server. The data is
-- a Record of internal/record. Any other keeps its whole TTL.
local function neededFor(data, ttl)
  local kind = string.match(data, '^{"kind":"(%a+)"')
  if kind == 'waits' or kind == 'election' and not string.find(data, '"token":', 1, true) then
    return 0
  elseif kind == 'election' then -- The leader writes it again every 30 s.
    return math.min(ttl, 60000)
  end
  -- A call for a tick may come at any later time. After a period, a run is due with or without the record.
  local period = kind == 'once' and not string.find(data, '"tick":', 1, true) and string.match(data, '"period_ns":(%d+)')
  return period and math.min(ttl, math.ceil((period - (string.match(data, '"took_ns":(%d+)') or 0)) / 1000000)) or ttl
end

-- copyOf returns the shadow's member for a value whose key has left ms, and the member's remaining ms.
-- It returns nil if the value needs none. The member has a TTL of its own, which keeps its age right.
local function copyOf(value, left)
  local version, ttl, data = string.match(value, '^(%d+) (%d+) (.*)')
  local needed = neededFor(data, ttl + 0)
  local rest = needed - (ttl - left)
  if left > 0 and rest > 0 then
    return version .. string.format(' %.0f ', needed) .. data, rest
  end
end

-- setCopy updates the shadow with a result of copyOf.
local function setCopy(member, rest)
  if copy[1] then
    redis.pcall('ZREMRANGEBYSCORE', shadow, '-inf', '+inf')
  end
  local expiry = member and string.format('%.0f', now + 1000 * rest)
  if member and redis.pcall('ZADD', shadow, expiry, member) == 1 then
    -- While a slot moves, a second index would stop the move.
    redis.pcall('ZADD', ARGV[#ARGV], copy[1] and 'XX' or 'CH', expiry, shadow)
  elseif copy[1] then
    redis.pcall('ZREM', ARGV[#ARGV], shadow)
  end
end
