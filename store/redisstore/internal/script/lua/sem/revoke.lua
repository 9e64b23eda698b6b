-- Like rw/revoke.lua, but for one hold of a semaphore.

local owner = ARGV[2]
local err = replicaError(KEYS[1])
if err then
  return err
end
local s = readSemaphore(KEYS[1], KEYS[2])
if not s or not s.limit or s.data then
  return 'gone'
end
local token, permits = readRecord(s, owner)
if not token and hasShadow(ARGV[10], s.lock, owner) then -- an evicted hold is as good as revoked
  if ARGV[4] ~= 'now' then
    return 'ok'
  end
  recordRemoval(ARGV[9], ARGV[10], s.lock, owner)
  removeEvicted(s, owner, true)
  publish(ARGV[8], ARGV[5], '0')
elseif not token or token == '0' or ARGV[3] ~= '' and token ~= ARGV[3] then
  return 'gone'
elseif ARGV[4] == 'now' then
  recordRemoval(ARGV[9], ARGV[10], KEYS[1], owner)
  redis.call('DEL', recordKey(s, owner))
  removeMember(s, owner, permits)
  publish(ARGV[8], ARGV[5], '0')
else
  redis.call('SET', recordKey(s, owner), 'revoked:' .. token .. ' ' .. permits, 'KEEPTTL')
end
if ARGV[6] ~= '' then
  redis.pcall('PUBLISH', ARGV[6], ARGV[7])
end
return 'ok'
