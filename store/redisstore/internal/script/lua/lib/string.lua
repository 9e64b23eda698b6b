-- The string layout. A lock is a string whose value is the owner ID. Values written by
-- other libraries are opaque and are only compared. See hash.lua for the content codes.

--include lib/content

-- ownerID returns the form of a value that replies use. Long values are hashed.
local function ownerID(value)
  if #value <= 512 then
    return value
  end
  return string.sub(value, 1, 64) .. '#' .. redis.sha1hex(value)
end

-- readLock returns the stored owner, or nil if the key does not exist. For other
-- content, it returns false and a content code. With the key of the queue, it tells a latch
-- from another library's lock by its round key; see latch/read.lua.
local function readLock(key, queue)
  local value = redis.pcall('GET', key)
  if type(value) == 'table' then
    if string.sub(value.err, 1, 9) ~= 'WRONGTYPE' then
      -- Repeat the command to raise its error.
      redis.call('GET', key)
    end
    return false, contentType(key)
  end
  if not value then
    return nil
  elseif queue and isCount(value) and redis.call('PTTL', key) == -1 then
    local round = string.sub(queue, 1, -6) .. (string.find(key, '{', 1, true) and 'tagged:round' or 'round')
    if redis.pcall('PTTL', round) == -1 then
      return false, 'latch'
    end
  end
  return ownerID(value)
end

local function isHeldBy(key, owner)
  return readLock(key) == owner
end

-- createLock creates a hold on a free key.
local function createLock(key, owner, ttl)
  redis.call('SET', key, owner, 'PX', ttl)
end

-- replaceOwner keeps the TTL. It sets that first, so that a full server accepts SET, and then
-- again, because PEXPIRE deletes a key whose time is up.
local function replaceOwner(key, _, to)
  local left = redis.call('PTTL', key)
  if left > 0 then
    redis.call('PEXPIRE', key, left)
    redis.call('SET', key, to, 'PX', left)
  else
    redis.call('SET', key, to, 'KEEPTTL')
  end
end

-- deleteLock removes the owner's hold and reports whether it existed.
local function deleteLock(key, owner)
  return isHeldBy(key, owner) and redis.call('DEL', key) == 1
end
