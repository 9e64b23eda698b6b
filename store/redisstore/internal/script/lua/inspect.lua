-- Reads the state of a lock. It writes nothing.
--
-- KEYS   1  lock
--        2  token counter
-- ARGV   1  the client's estimate of the server time in µs
-- Reply  {time, entry}. The entry is 0 if the lock is free, otherwise
--        {owner ID, PTTL, value of the counter or "", content code or ""}

local err = replicaError(KEYS[1])
if err then
  return err
end
local now = serverTime(ARGV[1])
local owner, content, rwOwner = readLock(KEYS[1])
if owner == nil then
  return { now, 0 }
end
local token = redis.pcall('GET', KEYS[2] or ARGV[#ARGV])
if type(token) ~= 'string' then
  token = ''
end
if owner then
  owner = string.sub(owner, 1, 600)
end
return { now, { owner or rwOwner or '', redis.call('PTTL', KEYS[1]), string.sub(token, 1, 64), content or '' } }
