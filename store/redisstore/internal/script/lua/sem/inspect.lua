-- Like rw/inspect.lua, but for a semaphore. It omits reservations.
--
-- Reply  {owner ID, "permit", remaining ms, token, 1 if it is revoked or else 0, permits, limit}
--        for each hold, or 0 if the key is not a semaphore now

local err = replicaError(KEYS[1])
if err then
  return err
end
local s = readSemaphore(KEYS[1], KEYS[2])
if not s then
  return 0
end
local reply, members = {}, redis.call('ZRANGE', s.lock, '1', '-1', 'WITHSCORES')
local shadowed = shadowedHolds(ARGV[2], s.lock, (serverTime(ARGV[1])))
for i = 1, #members, 2 do
  local owner, left = string.match(members[i], '^(.*) ') or '', members[i + 1] - s.now
  local token, permits, revoked = readRecord(s, owner)
  if not token and shadowed[owner] then
    token, permits, revoked = '', string.match(members[i], '%d+$'), true
  end
  if token and token ~= '0' and left >= 0 then
    table.insert(reply, { owner, 'permit', left, token, revoked and 1 or 0, permits + 0, s.limit })
  end
end
return reply
