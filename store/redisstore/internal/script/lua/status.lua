-- Describes the server that has a key. A proxy routes the script to that server, whereas
-- it may refuse INFO and TIME or answer them itself. The script never writes.
--
-- KEYS   1  any key; optional
-- Reply  {time in µs, INFO server, INFO replication, error of a write}, with "" for
--        anything that is not available, or a READONLY error

local function info(section)
  local text = redis.pcall('INFO', section)
  return type(text) == 'string' and text or ''
end

local writeError = KEYS[1] and probeWrite(KEYS[1], keyType(KEYS[1])) or ''
local replication = info('replication')
if string.find(writeError, 'READONLY ', 1, true) or string.find(replication, 'role:slave', 1, true) then
  return { err = 'READONLY the server is a replica' }
end
local _, now = serverTime('')
return { now, info('server'), replication, writeError }
