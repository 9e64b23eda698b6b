-- The application may have written its own data to a lock's key. A release then takes only its
-- hold out of the key. The last one also takes the lock's TTL off that data.
--
-- The usual cases of batch.lua release a hold only where they see that there is no such data.

local ownerShape = '^%x+%-%x+%-%x+%-%x+%-%x+:%-?%d+'

local function persist(key)
  if type(redis.pcall('PERSIST', key)) ~= 'number' then -- the documented ACL lacks it
    redis.call('PEXPIRE', key, '3000000000000')
  end
end

-- keepFields is keepData for a hash. Redisson's read-write lock adds "mode" and its own owner IDs
-- even to a mutex, and those are no data.
local function keepFields(op, size)
  local lock, owner, stem = op.lock, op.owner, string.sub(op.queue, 1, -6)
  local mode = size > 1 and redis.call('HGET', lock, 'mode')
  local isLock = mode == 'read' or mode == 'write'
  if size < 2 or isLock and op.stem and (size == 2 or #redis.pcall('ZRANGE', stem .. 'holds', size - 2, size - 1) == 1) then
    return nil -- see rw/index.lua
  elseif not (isHeldBy(lock, owner) or isHeldBy(lock, owner .. ':write') or isHeldBy(lock, 'revoked:' .. owner)) then
    return nil
  end
  local holds, found = {}, false
  for _, field in ipairs(redis.call('HKEYS', lock)) do
    local holder = string.match(string.match(field, '^revoked:(.*)') or field, ownerShape)
    if holder then
      holds[field] = holder
    end
    found = found or not holder and not (isLock and field == 'mode')
  end
  if not found then
    return nil
  end
  local last = true
  redis.call('PEXPIRE', stem .. 'hold:' .. owner, '0')
  redis.call('PEXPIRE', stem .. 'holds', '0')
  for field, holder in pairs(holds) do
    if redis.call('PTTL', stem .. 'hold:' .. holder) == -2 then
      redis.call('HDEL', lock, field)
    else
      last = false
    end
  end
  if last then
    redis.call('HDEL', lock, isLock and 'mode' or owner)
    persist(lock)
  end
  return {}
end

-- keepMembers is keepData for a semaphore; see sem/holds.lua.
local function keepMembers(op)
  local lock, own = op.lock, op.stem .. 'permit:' .. op.owner
  local holds, header, found = {}, nil, false
  for _, member in ipairs(redis.call('PTTL', own) ~= -2 and redis.pcall('ZRANGE', lock, '0', '-1') or {}) do
    if string.find(member, ownerShape .. ' %d+$') then
      table.insert(holds, member)
    elseif string.find(member, '^semaphore:%d+$') then
      header = member
    else
      found = true
    end
  end
  if not found or not header then
    return nil
  end
  redis.call('DEL', own)
  local used = 0
  for _, member in ipairs(holds) do
    local holder, permits = string.match(member, '^(.*) (%d+)$')
    if redis.call('PTTL', op.stem .. 'permit:' .. holder) == -2 then
      redis.call('ZREM', lock, member)
    else
      used = used + permits
    end
  end
  if used > 0 then
    redis.call('ZADD', lock, -used, header)
  else
    redis.call('ZREM', lock, header)
    persist(lock)
  end
  return {}
end

-- keepString is keepData for a key that may be a string.
local function keepString(op)
  local value = redis.pcall('GET', op.lock)
  if type(value) ~= 'string' then
    return nil
  elseif #value > #op.owner and string.sub(value, 1, #op.owner) == op.owner then
    redis.call('PEXPIRE', op.lock, '60000') -- lets a full server accept SET, which removes the TTL
    redis.call('SET', op.lock, string.sub(value, #op.owner + 1))
    return {}
  end
  value = string.sub(value, 1, 600)
  return not string.find(value, '%-%x%x%x%x%-%x+:%-?%d') and { value, redis.call('PTTL', op.lock) } or nil
end

-- keepData looks for the application's data at the key of a lock that is to be released. If data
-- was added to the hold of op, it ends that hold and returns an empty table. If the key is a string
-- other than an owner ID, it returns the value and its PTTL. Otherwise it returns nil.
local function keepData(op)
  local size = hashLayout and tonumber(redis.pcall('HLEN', op.lock))
  if size then
    return keepFields(op, size)
  end
  return keepString(op)
end
