-- Reads the holds of a read-write lock. It writes nothing.
--
-- KEYS   1  lock
--        2  its stem; see holds.lua
-- ARGV   as in inspect.lua
-- Reply  {owner ID, "read" or "write", remaining ms, token or "" if it has no record,
--        1 if it is revoked or else 0} for each hold, or 0 if the key is not such a lock now
--
-- A hold whose record has been evicted is shown as revoked, so that an operator can remove it.

local l = { lock = KEYS[1], stem = KEYS[2] }
local err = replicaError(l.lock)
if err then
  return err
end
local live = readMode(l) and scanHolds(l)
if not live then
  return 0
end
local reply, shadowed = {}, shadowedHolds(ARGV[2], l.lock, now)
for i, h in ipairs(live) do
  local record = not h.foreign and redis.call('GET', recordKey(l, h.owner)) or ''
  local token, revoked = string.gsub(record, '^revoked:', '')
  local evicted = h.foreign and shadowed[h.owner] and 1
  reply[i] = { h.owner, h.writes and 'write' or 'read', h.left, token, evicted or string.find(h.field, '^revoked:') or revoked }
  shadowed[h.owner] = nil
end
for owner, left in pairs(shadowed) do
  table.insert(reply, { owner, 'read', left, '', 1 })
end
return reply
