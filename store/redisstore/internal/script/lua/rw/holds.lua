-- A read-write lock has Redisson's layout:
--
--   LOCK                         a hash with a TTL. Its field "mode" is "read" or "write". It has
--                                a field OWNER for each reader, or OWNER:write for the writer.
--   {LOCK}:OWNER:rwlock_timeout:1  expires with a reader. When one of Redisson's readers leaves,
--                                it sets the hash's TTL from these keys, or deletes the hash.
--
-- Redisson takes every number in the hash for a count, so Holdfast adds keys of its own:
--
--   STEMhold:OWNER  the record: the hold's token, after "revoked:" if it is. It expires with
--                   the hold. A hold exists while it has both its field and its record.
--   STEMholds       the index; see index.lua
--
-- An ACL may deny the timeout keys, which do not start with the prefix. The readers then
-- keep the mode "write" without a writer, which excludes all of Redisson's clients.
--
-- STEM itself never exists. Every script declares it, so that a cluster runs none while the
-- slot moves, when some of the undeclared keys may be on the other node.

-- The value of Holdfast's timeout keys. Redisson's have "1".
local ownTimeout = 'holdfast'

local function recordKey(l, owner)
  return l.stem .. 'hold:' .. owner
end

-- tagged returns a lock's key as it appears in Redisson's other names.
local function tagged(lock)
  return string.find(lock, '{', 1, true) and lock or '{' .. lock .. '}'
end

local function timeoutKey(l, field, n)
  return tagged(l.lock) .. ':' .. field .. ':rwlock_timeout:' .. n
end

-- ifAllowed runs a command that the ACL may deny. It returns nil if the command fails. Asking
-- first, which needs Redis 7, keeps the denials out of the server's ACL log. The question
-- raises an error if the command has been renamed.
local function ifAllowed(...)
  if not redis.acl_check_cmd or select(2, pcall(redis.acl_check_cmd, ...)) == true then
    local reply = redis.pcall(...)
    if type(reply) ~= 'table' or not reply.err then
      return reply
    end
  end
end

-- deleteKey reports whether the key existed. It does not need the permission for DEL.
local function deleteKey(key)
  return redis.call('PEXPIRE', key, '0') == 1
end

-- publishRedisson wakes Redisson's waiters and returns the number of receivers. The message
-- "0" wakes one thread of each client, and "1" wakes all.
local function publishRedisson(l, mode, message)
  local channel = 'redisson_rwlock:' .. tagged(l.lock)
  local sharded = mode ~= 'PUBLISH' and ifAllowed('SPUBLISH', channel, message)
  local global = mode ~= 'SPUBLISH' and ifAllowed('PUBLISH', channel, message)
  return math.max(sharded or 0, global or 0)
end

-- ownHold returns the field and the token of an owner's hold, and whether it is revoked. It
-- returns nil if there is no such hold.
local function ownHold(l, owner)
  local record = redis.call('GET', recordKey(l, owner))
  local field = record and (isHeldBy(l.lock, owner) and owner or isHeldBy(l.lock, owner .. ':write') and owner .. ':write')
  if field then
    local token = string.match(record, '^revoked:(.*)')
    return field, token or record, token ~= nil
  end
end

-- redissonReaderLeft returns the time in ms that a reader without a record has left. It is
-- negative if the reader has no timeout key, and nil if it is an expired reader of Holdfast,
-- whose key Redisson before 4.4 renews with its own.
local function redissonReaderLeft(l, field)
  local value = ifAllowed('GET', timeoutKey(l, field, 1))
  if value == ownTimeout then
    return nil
  elseif value == nil then
    return redis.call('PTTL', l.lock)
  end
  local left = -2
  for n = 1, math.min(tonumber(redis.call('HGET', l.lock, field)) or 1, 1000) do
    left = math.max(left, redis.call('PTTL', timeoutKey(l, field, n)))
  end
  return left
end

-- readHold describes the hold that has a field, or returns nil if the field is not a lock's.
local function readHold(l, field)
  local owner, writes = readWriteOwner(field)
  if not owner then
    return nil
  end
  local h = { field = field, owner = owner, writes = writes, left = redis.call('PTTL', recordKey(l, owner)) }
  if h.left >= 0 then
    return h
  elseif l.mode == 'read' then
    local left = redissonReaderLeft(l, field)
    h.left, h.foreign = left or -2, left ~= nil
  elseif writes or isHeldBy(l.lock, field .. ':write') then
    h.left, h.foreign = redis.call('PTTL', l.lock), true
  end
  return h
end

-- scanHolds returns the live and the expired holds, or nil if the hash is not a lock. It
-- writes nothing, and needs l.mode.
--
-- If only readers without any keys remain, Redisson's writers wait for the hash to expire.
-- Such readers therefore count as live, except when another reader leaves.
local function scanHolds(l, leaving)
  if redis.call('HLEN', l.lock) > maxScannedFields then
    return nil
  end
  local live, expired, unknown = {}, {}, {}
  for _, field in ipairs(redis.call('HKEYS', l.lock)) do
    if field ~= 'mode' then
      local h = readHold(l, field)
      if not h then
        return nil
      end
      table.insert(h.left >= 0 and live or h.foreign and unknown or expired, h)
    end
  end
  local keep = #live == 0 and not leaving
  for _, h in ipairs(unknown) do
    h.left = keep and redis.call('PTTL', l.lock) or h.left
    table.insert(keep and live or expired, h)
  end
  return live, expired
end

-- readMode sets l.mode, and reports whether the key looks like a read-write lock.
local function readMode(l)
  l.mode = hashCall('HGET', l.lock, 'mode')
  return (l.mode == 'read' or l.mode == 'write') and redis.call('PTTL', l.lock) >= 0
end
