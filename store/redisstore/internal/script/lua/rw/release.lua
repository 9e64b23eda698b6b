-- Releases and downgrades a read-write lock, for batch.lua.

-- announceFree wakes the waiters of a lock that has no holds, and returns the result.
local function announceFree(op, message)
  op.redissonWaiters = publishRedisson(op, publishMode, message)
  local passed = op.queued and queueRelease(op, true)
  if passed then
    return passed
  end
  local receivers = publish(publishMode, op.channel, '0')
  if receivers <= 0 and op.redissonWaiters == 0 then
    return receivers
  end
  local unqueued = math.max(receivers - (subscribers(op.queue) or 0), op.redissonWaiters)
  return { math.max(receivers, op.redissonWaiters), unqueued }
end

-- remindFirst makes the first waiter look at the lock again.
local function remindFirst(op)
  local first = firstTicket(op.queue)
  if first then
    notify(first, ' try 0')
  end
end

-- leave removes a hold whose field is gone already, and returns the result.
local function leave(op, reads)
  local expected = op.queued and redis.call('PTTL', op.lock)
  if reads then
    ifAllowed('PEXPIRE', timeoutKey(op, op.owner, 1), '0')
    unindexReader(op, op.owner)
  end
  settle(op)
  if not op.holder then
    return announceFree(op, reads and '0' or '1')
  end
  -- The first waiter expects a later expiry, or must listen for Redisson's release.
  if op.queued and (op.holder.foreign or op.left + 10 < expected) then
    pcall(remindFirst, op)
  end
  return -2
end

-- A repeated or delayed release finds no hold. An expired reader may still have its field.
local function releaseReadWrite(op)
  op.data = not op.freed and keepData(op)
  local live = deleteKey(recordKey(op, op.owner))
  local reads = op.freed or deleteLock(op.lock, op.owner)
  if reads or deleteLock(op.lock, op.owner .. ':write') then
    local result = leave(op, reads)
    if live then
      return result
    end
  else
    checkRole(op.lock)
    if op.queued then
      queueRelease(op, false)
    end
  end
  local token = try('GET', op.counter)
  return type(token) == 'string' and token or ''
end

local function callReaders(op)
  local first = firstTicket(op.queue)
  if first and first.kind == 'read' then
    callFirst(op.queue, first, ' try 0')
  end
end

-- The record stays as it is, so the hold keeps its token and its expiry.
local function downgrade(op)
  local field, _, revoked = ownHold(op, op.owner)
  if not field or revoked or field == op.owner then
    checkRole(op.lock)
    return not field and 'gone' or revoked and 'revoked' or 'ok'
  end
  local left = math.max(redis.call('PTTL', recordKey(op, op.owner)), 1)
  redis.call('HDEL', op.lock, op.owner) -- has no effect, but lets a full server accept the rest
  local open = ifAllowed('SET', timeoutKey(op, op.owner, 1), ownTimeout, 'PX', left)
  redis.call('HSET', op.lock, 'mode', open and 'read' or 'write', op.owner, '1')
  redis.call('HDEL', op.lock, field)
  if open then
    publishRedisson(op, publishMode, '1')
  end
  if op.queued then
    pcall(callReaders, op)
  end
  return 'ok'
end
