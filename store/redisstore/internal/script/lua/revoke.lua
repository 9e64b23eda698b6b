-- Revokes or deletes a hold for an operator. A revoked hold cannot be renewed, but blocks
-- the lock until its owner releases it or it expires. The script notifies the owner's
-- client, which then verifies the revocation.
--
-- KEYS   1  lock
--        2  token counter
-- ARGV   1  owner ID
--        2  expected token, or "" if the owner has none
--        3  "now" to delete the hold, otherwise ""
--        4  channel of the lock
--        5  channel of the owner's client, or "" if unknown
--        6  message for that channel
--        7  publish mode
--        8  key of the note in lib/removal.lua, or ""
--        9  the setting of lib/shadow.lua, or ""
-- Reply  "ok"
--        "gone" if the owner ID or token does not match
--        "forever" if the hold has no TTL and would never expire
--        {"other", content code}
--
-- A repeated or delayed request finds the hold gone or revoked, and never affects the next
-- holder. If the counter is missing or corrupt, the unique owner ID is sufficient.

local lock, owner = KEYS[1], ARGV[1]
local err = replicaError(lock)
if err then
  return err
end
local current, content = readLock(lock)
if current == false then
  return { 'other', content }
end
if not current and ARGV[9] ~= '' then -- an evicted hold is as good as revoked
  local evicted = ARGV[3] == 'now' and removeShadow(ARGV[9], lock, owner) or hasShadow(ARGV[9], lock, owner)
  return evicted and 'ok' or 'gone'
end
local token = holdToken(KEYS[2] or ARGV[#ARGV], owner)
local readable = token and #token <= 16 and string.match(token, '^%d+$')
if not current or readable and ARGV[2] ~= '' and token ~= ARGV[2] then
  return 'gone'
end
local resting, revoked = current == 'rest:' .. owner, current == 'revoked:' .. owner
if current ~= owner and not resting and not revoked then
  return 'gone'
end

if ARGV[3] == 'now' then
  recordRemoval(resting and '' or ARGV[8], ARGV[9], lock, owner)
  deleteLock(lock, current)
  publish(ARGV[7], ARGV[4], '0')
elseif current == owner then
  if redis.call('PTTL', lock) < 0 then
    return 'forever'
  end
  replaceOwner(lock, owner, 'revoked:' .. owner)
end
if ARGV[5] ~= '' and not resting then
  redis.pcall('PUBLISH', ARGV[5], ARGV[6])
end
return 'ok'
