-- probeWrite sends a write that cannot change anything. It returns the error text if the
-- server refuses writes, and otherwise "". kind is the key's type, or nil if unknown.
local function probeWrite(key, kind)
  -- For another type, NX is not safe, because Kvrocks then overwrites the key. The write
  -- gets an invalid TTL instead, which the server checks last.
  local valid = kind == 'none' or kind == 'string'
  local reply = redis.pcall('SET', key, '', 'PX', valid and '1' or '0', kind == 'string' and 'NX' or 'XX')
  local err = type(reply) == 'table' and reply.err or ''
  return (valid or string.sub(err, 1, 4) ~= 'ERR ') and err or ''
end

local function keyType(key)
  local reply = redis.pcall('TYPE', key)
  return type(reply) == 'table' and reply.ok or nil
end

-- replicaError returns an error reply if the server is a replica. A script that has not
-- written must return it in place of its result, which may come from stale data. The
-- READONLY prefix also makes go-redis close the connection.
local function replicaError(key)
  if not key then
    return
  end
  -- Prefer a write that succeeds, because the server's statistics count failed commands.
  -- Only locks and the client index are probed often enough to matter.
  local kind, absent = keyType(key), '\0holdfast probe\0'
  local size = kind == 'hash' and tonumber(redis.pcall('HLEN', key))
  local lock = size and (size == 1 or size <= 100000 and redis.pcall('HEXISTS', key, 'mode') == 1)
  local ownSet = kind == 'zset'
    and (string.find(key, '{hf:clients}$') or string.find(redis.pcall('ZRANGE', key, '0', '0')[1] or '', '^semaphore:%d+$'))
  if lock and redis.pcall('HDEL', key, absent) == 0 or ownSet and redis.pcall('ZREM', key, absent) == 0 then
    return
  end
  if string.find(probeWrite(key, kind), 'READONLY ', 1, true) then
    return { err = 'READONLY the server is a replica' }
  end
end
