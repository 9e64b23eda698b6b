-- Reads the holds of a read-write lock. It writes nothing.
--
-- KEYS   1  lock
--        2  its stem; see holds.lua
-- ARGV   1  unused
-- Reply  {owner ID, "read" or "write", remaining ms, token or "" if it is Redisson's,
--        1 if it is revoked or else 0} for each hold, or 0 if the key is not such a lock now

local l = { lock = KEYS[1], stem = KEYS[2] }
local err = replicaError(l.lock)
if err then
  return err
end
local live = readMode(l) and scanHolds(l)
if not live then
  return 0
end
local reply = {}
for i, h in ipairs(live) do
  local record = not h.foreign and redis.call('GET', recordKey(l, h.owner)) or ''
  local token, revoked = string.gsub(record, '^revoked:', '')
  reply[i] = { h.owner, h.writes and 'write' or 'read', h.left, token, string.find(h.field, '^revoked:') or revoked }
end
return reply
