-- probeWrite sends a write whose condition is false, so that it changes nothing. It
-- returns the error text if the server refuses writes, and otherwise "".
local function probeWrite(key)
  local ttl = redis.pcall('PTTL', key)
  local exists = type(ttl) == 'number' and ttl ~= -2
  local reply = redis.pcall('SET', key, '', 'PX', '1', exists and 'NX' or 'XX')
  return type(reply) == 'table' and reply.err or ''
end

-- replicaError returns an error reply if the server is a replica. A script that has not
-- written must return it in place of its result, which may come from stale data. The
-- READONLY prefix also makes go-redis close the connection.
local function replicaError(key)
  if key and string.find(probeWrite(key), 'READONLY ', 1, true) then
    return { err = 'READONLY the server is a replica' }
  end
end
