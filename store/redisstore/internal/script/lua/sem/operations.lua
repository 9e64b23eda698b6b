-- The body of loadSemaphore in lib/operation.lua. It returns the operation for batch.lua.

--include sem/holds
--include sem/queue

-- otherResult is the result of an acquire on a name that is not a semaphore.
local function otherResult(op, content)
  checkRole(op.lock)
  return { 'other', content, 0, '' }
end

-- heldResult describes the hold that expires first. If a ticket keeps op from permits that are
-- free, its remaining time follows.
local function heldResult(s, op, first)
  local owner, _, left = firstHold(s)
  local result = joinQueue(op, { 'other', 'permit', left, owner })
  if first and first.owner ~= op.owner and s.used < s.limit then
    table.insert(result, first.left)
  end
  return result
end

-- A repeated request finds its own hold, as does a waiter whose ticket was promoted.
local function acquirePermits(s, op, deadline)
  if clock() > deadline then
    return { 'late' }
  elseif not s then
    local current, content = readLock(op.lock, op.queue)
    return otherResult(op, current and 'mutex' or content ~= 'permit' and content or 'zset')
  end
  local permits, limit = string.match(op.code, '(%d+)/(%d+)')
  local first = op.queued and serve(s, op)
  if first and not s.limit then
    return otherResult(op, first.kind)
  elseif s.limit and s.limit ~= limit + 0 and not op.lost then
    checkRole(op.lock)
    return { 'limit', s.limit }
  end
  local token, held, revoked
  if s.limit then
    token, held, revoked = readRecord(s, op.owner)
  end
  if token == '0' and s.used > s.limit then -- stand-ins have taken the room of this reservation
    redis.call('DEL', recordKey(s, op.owner))
    removeMember(s, op.owner, held)
    token = nil
  end
  local left = token and (revoked and timeLeft(s, op.owner .. ' ' .. held) or extendPermits(s, op.owner, held, op.ttl))
  if left and revoked then
    -- It waits for its own hold to expire. With a ticket, it could get that hold again.
    return { 'other', 'permit', left, op.owner, 0, op.ticket ~= '' and 1 or 0 }
  elseif left and token ~= '0' then
    return { 'ok', tonumber(token), left }
  elseif not left and not op.lost and (first or s.used + permits > limit + 0) then
    return heldResult(s, op, first)
  end
  local token, reason = nextToken(s, op, op.floor)
  if not token then
    return { 'corrupt', reason }
  elseif left then
    redis.call('SET', recordKey(s, op.owner), formatToken(token) .. ' ' .. held, 'KEEPTTL')
  else
    addHold(s, op.owner, formatToken(token), permits, op.ttlText, limit)
    s.code, s.permits = s.token and op.code, permits -- for repeated.lua
  end
  return token
end

-- withdrawAndServe removes the ticket of an owner without a hold, and serves the others.
local function withdrawAndServe(s, op)
  serve(s, op, op.freed or cancelTicket(op.queue, op.owner))
end

-- A repeated or delayed release finds no hold. Only tickets wait for a semaphore, so nothing is
-- published on the lock's channel. The release stands even if the queue is unusable.
local function releasePermits(s, op)
  local freed
  if s then
    local token, permits = readRecord(s, op.owner)
    -- Without a hold, DEL only reports a server that refuses writes, and so would keep the ticket.
    redis.call('DEL', recordKey(s, op.owner))
    freed = token and removeMember(s, op.owner, permits)
    if freed and permits ~= s.permits then -- for repeated.lua
      s.code, s.permits = nil, permits
    end
    op.freed = freed or not token and removeEvicted(s, op.owner, isShadowed and isShadowed(op.lock, op.owner))
    s.stale = op.queued and not pcall(withdrawAndServe, s, op)
  elseif op.queued then
    queueRelease(op, false)
  end
  if freed then
    return -2
  end
  checkRole(op.lock)
  local token = try('GET', op.counter)
  return type(token) == 'string' and token or ''
end

-- The semaphores with holds, by key, as earlier operations have left them. No other
-- kind of operation changes their keys.
semaphores = {}

return function(op, deadline)
  -- A release that repeated.lua cannot handle may be the last, and must see any data.
  local s = op.code ~= 'V' and semaphores[op.lock] or readSemaphore(op.lock, op.stem)
  semaphores[op.lock] = nil -- in case the operation fails
  if op.code == 'V' and (not s or s.data or s.overdue) then -- keepMembers reads all members
    op.data = keepMembers(op) or not s and keepString(op)
  end
  if s and not op.data then
    removeExpired(s)
  end
  if op.data or s and s.data then
    s = nil
  end
  local result = (op.code == 'V' and releasePermits or acquirePermits)(s, op, deadline)
  if s and s.limit and not s.stale and not s.data then
    -- Only a request that has to wait creates the queue.
    semaphores[op.lock], s.unqueued = s, not op.queued and type(result) ~= 'table'
  end
  return result
end
