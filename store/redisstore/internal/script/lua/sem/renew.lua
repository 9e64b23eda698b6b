-- Like renew.lua, but for the holds of semaphores.
--
-- KEYS   the locks and then their stems; see holds.lua

local reply, known, found = { (serverTime(ARGV[1])) }, {}, false
local count = #KEYS / 2
for i = 1, count do
  local lock, owner = KEYS[i], ARGV[2 * i]
  local s = known[lock] or readSemaphore(lock, KEYS[count + i])
  known[lock], reply[i + 1] = s, -2
  if s and s.limit then
    local token, permits, revoked = readRecord(s, owner)
    if token and revoked then
      reply[i + 1] = -3
    elseif token and token ~= '0' then
      -- This fails on a replica, even if it changes nothing.
      reply[i + 1], found = extendPermits(s, owner, permits, tonumber(ARGV[2 * i + 1])) or -2, true
      extendShadow(ARGV[2 * count + 2], lock, owner, reply[1], reply[i + 1])
    end
  end
  if reply[i + 1] == -2 then
    reply[i + 1] = missingResult(ARGV[2 * count + 2], lock, owner)
  end
end
return not found and replicaError(KEYS[1]) or reply
