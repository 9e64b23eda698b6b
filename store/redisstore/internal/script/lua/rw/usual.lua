-- The usual cases of a reader's acquire and release, as statements of batch.lua: nobody waits,
-- the ACL allows Redisson's names, and the lock is free, has only this reader, or has a valid
-- index without expired readers. It sets result, or else sets freed if it has already
-- deleted the reader's field.
--
-- Its inputs are the variables of batch.lua's loop: lock, counter, queue (here the stem), owner,
-- ttl, releases, deadline, floor and number.
--
-- Consecutive operations on one lock share the table known. It has the number of readers,
-- and if the index is valid, its last member and that one's expiry. known.next is the number of
-- the only operation that may rely on it.
local stem = queue
local index, record = stem .. 'holds', stem .. 'hold:' .. owner
local tag = string.find(lock, '{', 1, true) and lock or '{' .. lock .. '}'
local timeout = tag .. ':' .. owner .. ':rwlock_timeout:1'
if not known then
  local allows = redis.acl_check_cmd
  known = { usable = publishMode ~= 'SPUBLISH PUBLISH' and not plusOne }
  if known.usable and allows then -- it raises an error for a renamed command
    known.usable = select(2, pcall(allows, 'DEL', timeout)) == true
      and select(2, pcall(allows, publishMode, 'redisson_rwlock:' .. tag, '0')) == true
  end
end

-- Count the readers. The count stays nil if this is not a usual case.
local again, readers = known.next == number and known.lock == lock, nil
if again then
  readers = known.readers
elseif known.usable and try('PTTL', stem .. 'queue') == -2 then
  local size = tonumber(try('HLEN', lock)) or 1
  known.last = nil
  if size == 0 then
    readers = 0
  elseif size == 2 and releases then -- "mode" and one hold
    local mode = try('HGET', lock, 'mode')
    readers = (mode == 'read' or mode == 'write') and 1 or nil
  elseif size > 1 then
    --include inline/clock
    local last = try('ZRANGE', index, size - 2, size - 1, 'WITHSCORES')
    if #last == 2 and now ~= ARGV[1] + 0 and try('HEXISTS', lock, last[1]) == 1 and try('HGET', lock, 'mode') == 'read'
      and try('ZRANGE', index, '0', '0', 'WITHSCORES')[2] * 1000 > now then
      readers, known.last, known.expiry = size - 1, last[1], last[2] + 0
    end
  end
end

-- Release the only reader, release one of several, or add a reader.
if releases then
  freed = readers and try('HDEL', lock, owner) == 1
  if freed and readers == 1 then
    if tonumber(try('DEL', lock, index, record, timeout)) then
      local receivers = tonumber(try(publishMode, 'redisson_rwlock:' .. tag, '0')) or 0
      result, known.last = receivers > 0 and { receivers, receivers } or 0, nil
    end
  elseif freed and try('ZREM', index, owner) == 1 and tonumber(try('DEL', record, timeout)) then
    result = -2
    if owner == known.last then
      local last = try('ZRANGE', index, '-1', '-1', 'WITHSCORES')
      known.last = last[1]
      if last[2] + 0 < known.expiry then
        known.expiry = last[2] + 0
        local left = known.expiry - (now - now % 1000) / 1000
        try('PEXPIRE', lock, left)
        try('PEXPIRE', index, left)
      end
    end
  end
elseif readers == 0 or readers and known.last then
  local granted
  if clockToken and now <= deadline then
    if again and base then -- the counter may be at base already
      base, baseText = base + 1, nil
    end
    -- The record has the token, so the counter need not outlast the hold.
    -- These are the inputs and the result of inline/grant.lua.
    local block, ttl, result = '1', '30000', nil
    --include inline/grant
    granted = result
  end
  -- A repeated request finds its record, and is left to acquire.lua.
  local recorded = granted and try('SET', record, baseText, 'PX', ttl, 'NX')
  if recorded and recorded.ok and try('SET', timeout, 'holdfast', 'PX', ttl).ok and tonumber(try('HSET', lock, 'mode', 'read', owner, '1')) then
    local expiry = (now - now % 1000) / 1000 + ttl
    local extends = readers == 0 or expiry > known.expiry
    if extends and try('PEXPIRE', lock, ttl) ~= 1 or readers > 0 and try('ZADD', index, expiry, owner) ~= 1 then
      try('HDEL', lock, readers == 0 and 'mode' or owner, owner)
    else
      result = granted
      if extends and readers > 0 then
        known.last, known.expiry = owner, expiry
        try('PEXPIRE', index, ttl)
      end
    end
  end
end
if result then
  known.next, known.lock, known.readers = number + 1, lock, readers + (releases and -1 or 1)
end
