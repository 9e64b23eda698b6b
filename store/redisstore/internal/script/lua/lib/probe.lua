-- probeWrite sends a write that cannot change anything. It returns the error text if the
-- server refuses writes, and otherwise "".
local function probeWrite(key)
  -- A key that may exist gets an invalid TTL, which the server checks last. NX is not
  -- safe, because Kvrocks then overwrites a key of another type.
  local missing = redis.pcall('PTTL', key) == -2
  local reply = redis.pcall('SET', key, '', 'PX', missing and '1' or '0', 'XX')
  local err = type(reply) == 'table' and reply.err or ''
  return (missing or string.sub(err, 1, 4) ~= 'ERR ') and err or ''
end

-- replicaError returns an error reply if the server is a replica. A script that has not
-- written must return it in place of its result, which may come from stale data. The
-- READONLY prefix also makes go-redis close the connection.
local function replicaError(key)
  if key and string.find(probeWrite(key), 'READONLY ', 1, true) then
    return { err = 'READONLY the server is a replica' }
  end
end
