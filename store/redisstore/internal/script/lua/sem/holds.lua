-- A semaphore has the same keys in both layouts:
--
--   LOCK              a sorted set. Its first member, "semaphore:LIMIT", has the negated number of
--                     permits in use as its score. Each hold is a member "OWNER PERMITS" with its
--                     expiry as the score. The key expires with the last hold.
--   STEMpermit:OWNER  the record: "TOKEN PERMITS", after "revoked:" if the hold is. It expires
--                     with the hold. A hold exists while it has both its member and its record.
--
-- A hold with the token 0 is a reservation for a waiter; see queue.lua. The stem is that of
-- rw/holds.lua. No other lock is a sorted set, so other clients can neither acquire nor change it.
--
-- Expiries are in ms on the semaphore's own clock, which is the last expiry less the key's
-- TTL. A hold therefore expires as a key would, even if scripts may not call TIME or the key
-- moves to a server with another clock. The clock must never jump ahead, even if a command
-- fails: raise the TTL before the last expiry, and lower it afterwards.

local function recordKey(s, owner)
  return s.stem .. 'permit:' .. owner
end

local function isHold(member)
  return string.find(member, '^%x+%-%x+%-%x+%-%x+%-%x+:%d+ %d+$')
end

-- readSemaphore returns the state of a semaphore, or nil if the key has other content:
--
--   limit, header  the limit and the first member; nil if there is no hold
--   used           the number of permits in use
--   now            the time
--   last           the last expiry
--   lastMember     the hold that has it
--   overdue        whether a hold has expired
--   data           whether a member has been seen that is no hold; see lib/data.lua
local function readSemaphore(lock, stem)
  local s = { lock = lock, stem = stem, used = 0, now = 0 }
  local members = redis.pcall('ZRANGE', lock, '0', '2', 'WITHSCORES')
  if members.err then
    if string.sub(members.err, 1, 9) ~= 'WRONGTYPE' then
      -- Repeat the command to raise its error.
      redis.call('ZRANGE', lock, '0', '0')
    end
    return nil
  elseif #members == 0 then
    return s
  end
  local limit, left = string.match(members[1], '^semaphore:(%d+)$'), redis.call('PTTL', lock)
  if not limit or #members < 4 or left < 0 then
    return nil
  end
  local last = #members == 4 and members or redis.call('ZRANGE', lock, '-1', '-1', 'WITHSCORES')
  s.header, s.limit, s.used = members[1], limit + 0, -members[2]
  s.lastMember, s.last = last[#last - 1], last[#last] + 0
  s.now = s.last - left
  s.overdue = members[4] + 0 < s.now
  s.data = not (isHold(members[3]) and isHold(members[5] or members[3]) and isHold(s.lastMember))
  return s
end

-- readRecord returns an owner's token as a string, its permits, and whether its hold is
-- revoked. It returns nil if there is no record.
local function readRecord(s, owner)
  local record = redis.call('GET', recordKey(s, owner))
  if record then
    local state, token, permits = string.match(record, '^(%D*)(%d+) (%d+)$')
    return token, permits, state ~= ''
  end
end

-- timeLeft returns the remaining ms of a hold, or nil if it has no member. The ACL need not
-- allow ZSCORE.
local function timeLeft(s, member)
  local expiry = s.limit and redis.call('ZADD', s.lock, 'XX', 'INCR', '0', member)
  return expiry and math.max(expiry - s.now, 0) or nil
end

-- firstHold returns the owner, the permits and the remaining ms of the hold that expires first.
local function firstHold(s)
  local first = redis.call('ZRANGE', s.lock, '1', '1', 'WITHSCORES')
  local owner, permits = string.match(first[1], '^(.*) (%d+)$')
  return owner, permits, first[2] - s.now
end

-- setLast makes the key expire with another hold. It reads the TTL again, because the clock
-- stands still between the two commands.
local function setLast(s, member, expiry)
  if expiry ~= s.last then
    redis.call('PEXPIRE', s.lock, math.max(redis.call('PTTL', s.lock) + expiry - s.last, 1))
  end
  s.lastMember, s.last = member, expiry
end

-- addHold adds a hold that fits. limit is for the first hold.
local function addHold(s, owner, token, permits, ttl, limit)
  local member, expiry = owner .. ' ' .. permits, s.now + ttl
  redis.call('SET', recordKey(s, owner), token .. ' ' .. permits, 'PX', ttl)
  if not s.limit then
    s.header, s.limit, s.used = 'semaphore:' .. limit, limit + 0, permits + 0
    s.now, s.lastMember, s.last = 0, member, ttl + 0
    redis.call('ZADD', s.lock, '-' .. permits, s.header, ttl, member)
    local ok = redis.pcall('PEXPIRE', s.lock, ttl)
    if type(ok) == 'table' then -- as in createLock
      redis.call('DEL', s.lock)
      error(ok.err, 0)
    end
    return
  end
  if expiry > s.last then
    setLast(s, member, expiry)
  end
  if redis.call('ZADD', s.lock, -s.used - permits, s.header, expiry, member) == 1 then
    s.used = s.used + permits
  else -- the member has outlasted its record, and is counted already
    redis.call('ZADD', s.lock, -s.used, s.header)
  end
end

-- extendPermits raises the remaining time of a hold to at least ttl and returns it, or nil if
-- the hold has no member. A server that is out of memory allows ZADD only after another write.
local function extendPermits(s, owner, permits, ttl)
  local member = owner .. ' ' .. permits
  if redis.call('PTTL', recordKey(s, owner)) < ttl then
    redis.call('PEXPIRE', recordKey(s, owner), ttl)
  else
    redis.call('ZREM', s.lock, '') -- has no effect
  end
  local left = timeLeft(s, member)
  if not left or left >= ttl then
    return left
  elseif s.now + ttl > s.last then
    setLast(s, member, s.now + ttl)
  end
  redis.call('ZADD', s.lock, s.now + ttl, member)
  return ttl
end

-- removeMember returns the permits of a hold, and reports whether it had a member.
local function removeMember(s, owner, permits)
  local member = owner .. ' ' .. permits
  if not s.limit or redis.call('ZREM', s.lock, member) == 0 then
    return false
  end
  s.used = s.used - permits
  if s.used > 0 and member == s.lastMember then
    local last = redis.call('ZRANGE', s.lock, '-1', '-1', 'WITHSCORES')
    s.data = s.data or not isHold(last[1])
    if last[2] + 0 < s.now then
      s.used = 0
    else
      setLast(s, last[1], last[2] + 0)
    end
  end
  if s.used > 0 then
    redis.call('ZADD', s.lock, -s.used, s.header)
  else
    redis.call('DEL', s.lock)
    s.limit, s.overdue = nil, false
  end
  return true
end

-- removeEvicted is removeMember for a hold without a record, which had the number of its permits. Most
-- holds have as many as the last. It reads all members only for a hold with a shadow, because a waiter
-- that gives up has no record either.
local function removeEvicted(s, owner, shadowed)
  if not s.limit then
    return false
  elseif removeMember(s, owner, string.match(s.lastMember, '%d+$')) then
    return true
  end
  for _, member in ipairs(shadowed and redis.call('ZRANGE', s.lock, '1', '-1') or {}) do
    local holder, permits = string.match(member, '^(.*) (%d+)$')
    if holder == owner then
      return removeMember(s, owner, permits)
    end
  end
  return false
end

-- removeExpired returns the permits of the holds that have expired.
local function removeExpired(s)
  while s.overdue and not s.data do
    local owner, permits, left = firstHold(s)
    s.data = not owner or not isHold(owner .. ' ' .. permits)
    s.overdue = left < 0 and not s.data
    if s.overdue then
      removeMember(s, owner, permits)
    end
  end
end
