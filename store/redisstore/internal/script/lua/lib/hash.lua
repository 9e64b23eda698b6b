-- The hash layout. A lock is a hash with a TTL and one field, the owner ID. The field's
-- value is ignored; Redisson uses it as a reentrancy count. A read-write lock has more
-- fields; see rw/holds.lua. Any other content is user data and is never modified.
--
-- A content code describes a key that does not hold a mutex:
--
--   read, write  a read-write lock; "own-" precedes it if Redisson is known not to hold it
--   permit       a semaphore
--   latch        a latch, or other data that looks like one
--   no-owner     a hash whose only field is not an owner ID
--   no-ttl       a mutex without a TTL
--   fields:N     any other hash, with N fields
--   otherwise    the result of TYPE

--include lib/content

-- Holdfast and Redisson owner IDs consist of a client UUID and a number.
local ownerPattern = '^%x%x%x%x%x%x%x%x%-%x%x%x%x%-%x%x%x%x%-%x%x%x%x%-%x%x%x%x%x%x%x%x%x%x%x%x:%-?%d+'

-- isOwner reports whether a field is an owner ID, with or without a state prefix.
local function isOwner(field)
  local owner = string.match(field, '^rest:(.*)') or string.match(field, '^revoked:(.*)') or field
  return string.match(owner, ownerPattern .. '$')
end

-- readWriteOwner returns the owner ID in a field of a read-write lock and whether it is a
-- writer's, or nil for any other field.
local function readWriteOwner(field)
  local owner, suffix = string.match(string.match(field, '^revoked:(.*)') or field, '^(' .. string.sub(ownerPattern, 2) .. ')(.*)')
  if suffix == '' or suffix == ':write' then
    return owner, suffix ~= ''
  end
end

-- A larger hash is taken for user data unless it has a valid index, because a scan would
-- block the server.
local maxScannedFields = 100000

-- hashCall runs a hash command. It returns nil if the key has another type.
local function hashCall(command, ...)
  local n = redis.pcall(command, ...)
  if type(n) ~= 'table' then
    return n
  elseif string.sub(n.err, 1, 9) ~= 'WRONGTYPE' then
    -- Repeat the command to raise its error.
    redis.call(command, ...)
  end
end

-- readLock returns the stored owner, or nil if the key does not exist. For other
-- content, it returns false, a content code, and the owner if it is a read-write lock.
-- It checks the size first, because the key may be a very large user hash. With the key
-- of the queue, it also looks at Holdfast's own keys of a read-write lock.
local function readLock(key, queue)
  local n = hashCall('HLEN', key)
  if n == 0 then
    return nil
  elseif not n then
    return false, contentType(key)
  end
  local noTTL = redis.call('PTTL', key) == -1
  if n == 1 then
    local field = redis.call('HKEYS', key)[1]
    if not isOwner(field) then
      return false, 'no-owner'
    elseif noTTL then
      return false, 'no-ttl'
    end
    return field
  end
  local mode = redis.call('HGET', key, 'mode')
  if noTTL or mode ~= 'read' and mode ~= 'write' then
    return false, 'fields:' .. n
  end
  local stem = queue and string.sub(queue, 1, -6)
  local last = stem and redis.pcall('ZRANGE', stem .. 'holds', n - 2, n - 1) or {}
  if #last == 1 and redis.call('HEXISTS', key, last[1]) == 1 then -- see rw/index.lua
    return false, 'own-read', last[1]
  elseif n > maxScannedFields then
    return false, 'fields:' .. n
  end
  local kind, holder, own = 'read', nil, stem and 'own-' or ''
  for _, field in ipairs(redis.call('HKEYS', key)) do
    local owner, writes = readWriteOwner(field)
    if owner then
      kind, holder = writes and 'write' or kind, kind == 'write' and holder or owner
      if own ~= '' and (writes or mode == 'read') and redis.pcall('PTTL', stem .. 'hold:' .. owner) == -2 then
        own = ''
      end
    elseif field ~= 'mode' then
      return false, 'fields:' .. n
    end
  end
  return false, own .. kind, holder
end

local function isHeldBy(key, owner)
  return hashCall('HEXISTS', key, owner) == 1
end

-- createLock creates a hold on a free key. No command creates a hash with a TTL, so the
-- field is removed again if PEXPIRE is refused.
local function createLock(key, owner, ttl)
  redis.call('HSET', key, owner, '1')
  local ok = redis.pcall('PEXPIRE', key, ttl)
  if type(ok) == 'table' then
    redis.call('HDEL', key, owner)
    error(ok.err, 0)
  end
end

-- replaceOwner adds the new field first. Otherwise Redis would delete the empty hash,
-- and the TTL would be lost.
local function replaceOwner(key, from, to)
  redis.call('HDEL', key, to) -- has no effect, but lets a full server accept HSET
  redis.call('HSET', key, to, '1')
  redis.call('HDEL', key, from)
end

-- deleteLock removes the owner's hold and reports whether it existed. Fields that other
-- programs have added are preserved.
local function deleteLock(key, owner)
  return hashCall('HDEL', key, owner) == 1
end
