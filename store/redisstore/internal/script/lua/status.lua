-- Describes the server that has a key. A proxy routes the script to that server, whereas
-- it may refuse INFO and TIME or answer them itself. The script never writes.
--
-- KEYS   1  any key; optional
-- ARGV   1  key of the token mark, or ""; it is not declared, because it may be in another slot
--        2  key of the life's record, or ""; the same applies
-- Reply  {time in µs, INFO server, INFO replication, error of a write, "exists" or
--        "missing" for the mark, INFO clients, INFO memory, the life's record}, with "" for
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
local server, mark = info('server'), ''
if ARGV[1] ~= '' and not string.find(server, '_mode:cluster', 1, true) then
  local ttl = redis.pcall('PTTL', ARGV[1])
  mark = ttl == -2 and 'missing' or type(ttl) == 'number' and 'exists' or ''
end
local life = ARGV[2] ~= '' and redis.pcall('GET', ARGV[2])
return { now, server, replication, writeError, mark, info('clients'), info('memory'), type(life) == 'string' and life or '' }
