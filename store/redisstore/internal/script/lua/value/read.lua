-- A value is the string "VERSION TTL DATA". VERSION has 19 digits and is compared as text,
-- because Lua numbers are exact only up to 2^53. TTL is the one in ms that the value was
-- written with, or 0. The value's age is that minus the key's remaining TTL.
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
