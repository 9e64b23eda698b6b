-- Like revoke.lua, but for one hold of a read-write lock.
--
-- KEYS   1  lock
--        2  its stem; see holds.lua
-- ARGV   1  the client's estimate of the server time in µs
--        Then those of revoke.lua.
-- Reply  "ok" or "gone"
--
-- Only the record of Holdfast's hold changes, so Redisson sees the same
-- lock as before. Redisson's hold gets another field, because its renewals need the old one.

local l, owner, atOnce, publishMode = { lock = KEYS[1], stem = KEYS[2] }, ARGV[2], ARGV[4] == 'now', ARGV[8]
local err = replicaError(l.lock)
if err then
  return err
elseif not readMode(l) then
  return 'gone'
end

-- revokeForeign revokes or removes a hold of Redisson, and reports whether it existed.
local function revokeForeign(field)
  local h = isHeldBy(l.lock, field) and readHold(l, field)
  if not h or not h.foreign then
    return false
  elseif atOnce then
    redis.call('HDEL', l.lock, field)
    ifAllowed('PEXPIRE', timeoutKey(l, field, 1), '0')
  elseif not string.find(field, '^revoked:') then
    if not h.writes and l.mode == 'read' then
      local left = h.left > 0 and h.left or math.max(redis.call('PTTL', l.lock), 1)
      redis.call('SET', timeoutKey(l, 'revoked:' .. field, 1), '1', 'PX', left)
      deleteKey(timeoutKey(l, field, 1))
    end
    replaceOwner(l.lock, field, 'revoked:' .. field)
  end
  return true
end

local field, token = ownHold(l, owner)
if not field and hasShadow(ARGV[10], l.lock, owner) then -- an evicted hold is as good as revoked
  if not atOnce then
    return 'ok'
  end
  field, token = isHeldBy(l.lock, owner) and owner or owner .. ':write', ARGV[3]
end
if not field then
  -- A writer of Redisson may also be a reader.
  local found = false
  for _, candidate in ipairs({ owner, owner .. ':write', 'revoked:' .. owner, 'revoked:' .. owner .. ':write' }) do
    found = revokeForeign(candidate) or found
  end
  if not found then
    return 'gone'
  end
elseif ARGV[3] ~= '' and token ~= ARGV[3] then
  return 'gone'
elseif atOnce then
  recordRemoval(ARGV[9], ARGV[10], l.lock, owner)
  deleteKey(recordKey(l, owner))
  redis.call('HDEL', l.lock, field)
  ifAllowed('PEXPIRE', timeoutKey(l, owner, 1), '0')
  unindexReader(l, owner)
else
  redis.call('SET', recordKey(l, owner), 'revoked:' .. token, 'KEEPTTL')
end

if atOnce then
  settle(l)
  publish(publishMode, ARGV[5], '0')
  publishRedisson(l, publishMode, '1')
end
if field and ARGV[6] ~= '' then
  redis.pcall('PUBLISH', ARGV[6], ARGV[7])
end
return 'ok'
