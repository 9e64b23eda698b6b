-- Acquires a read-write lock, for batch.lua. op is also the lock l of holds.lua.

-- ticketOrLast returns the ticket of op, or the last one if op has none. The ACL need not
-- allow a lookup by score, so it searches by index.
local function ticketOrLast(op, first)
  local score = findTicket(op.queue, op.owner)
  if not score then
    return ticketAt(op.queue, '-2')
  end
  local low, high = 0, (score - first.score) / 2
  while low < high do
    local middle = math.floor((low + high) / 2)
    if (scoreAt(op.queue, 2 * middle) or score) < score then
      low = middle + 1
    else
      high = middle
    end
  end
  return ticketAt(op.queue, 2 * low)
end

-- blockingTicket returns the first ticket if any ticket conflicts with op and precedes it.
local function blockingTicket(op)
  local first = firstTicket(op.queue, op.owner)
  if not first or first.owner == op.owner then
    return nil
  elseif op.kind == 'write' or first.kind ~= 'read' then
    return first
  elseif ticketOrLast(op, first).called then -- no writer was before that reader
    return nil
  end
  -- Only readers that are about to acquire the lock can be before the first writer. The pattern
  -- matches the expiry of a ticket whose fourth flag is "w" or absent; see lib/ticket.lua.
  local now, index, members = clock() / 1000, 2, nil
  repeat
    members = redis.call('ZRANGE', op.queue, index, 2 * index + 31)
    for i = 1, #members, 2 do
      if members[i + 1] == op.owner then
        return nil
      elseif (tonumber(string.match(members[i], '^(%d+) %d+ %d+ %d+ %S+ ...[w ]')) or 0) > now then
        return first
      end
    end
    index = 2 * index + 32
  until #members == 0
end

local function heldResult(op)
  local content = (op.holder.foreign and '' or 'own-') .. (op.holder.writes and 'write' or 'read')
  return joinQueue(op, { 'other', content, op.left, op.holder.owner })
end

-- blockedResult is the result if only tickets are in the way. The first ticket's client may
-- not know that it is its turn, or may die before it acts.
local function blockedResult(op, first)
  if not op.holder or first.kind == 'read' then
    pcall(callFirst, op.queue, first, ' try 0', true)
  end
  if not op.holder then
    return joinQueue(op, ticketResult(first))
  end
  local result = heldResult(op)
  table.insert(result, first.left)
  return result
end

-- createHold adds the hold of op. It returns the token, or a result that says why not.
local function createHold(op)
  -- Each hold has its own copy of its token, so the counter need not outlast it.
  local token, reason = op.token, nil -- see lib/standin.lua
  if not token then
    token, reason = mint(op.counter, 0, 1, op.floor)
  end
  if not token then
    return { 'corrupt', reason }
  end
  local lock, owner, ttl, mode = op.lock, op.owner, op.ttlText, 'write'
  if op.kind == 'read' and (not op.holder or op.mode == 'read') then
    if ifAllowed('SET', timeoutKey(op, owner, 1), ownTimeout, 'PX', ttl) then
      mode = 'read'
    elseif op.holder and op.holder.foreign then
      return { 'denied', timeoutKey(op, '*', 1) }
    end
  end
  redis.call('SET', recordKey(op, owner), formatToken(token), 'PX', ttl)
  redis.call('HSET', lock, 'mode', mode, op.kind == 'read' and owner or owner .. ':write', '1')
  if not op.holder then
    local ok = redis.pcall('PEXPIRE', lock, ttl)
    if type(ok) == 'table' then -- as in createLock
      redis.call('HDEL', lock, 'mode', owner, owner .. ':write')
      error(ok.err, 0)
    end
  elseif op.kind == 'write' then -- a stand-in beside other holds
    deleteKey(indexKey(op))
    extendTTL(lock, op.ttl)
  elseif op.indexed then
    op.indexed = indexReader(op, owner, op.ttl, 'CH')
    if op.ttl >= op.left then
      op.left = op.ttl
      fitTTL(op)
    end
  else
    extendTTL(lock, op.ttl)
  end
  return token
end

-- leaveQueue removes the ticket of an owner that got the lock. The readers behind it may not
-- have been called, as when the previous hold has expired. Any other waiter must know if the
-- new hold may expire before its refresh.
local function leaveQueue(op)
  local hadTicket = cancelTicket(op.queue, op.owner)
  local first = firstTicket(op.queue)
  if first and first.kind == 'read' and op.kind == 'read' then
    callFirst(op.queue, first, ' try 0', true)
  elseif first and hadTicket and 3 * op.ttl < first.life then
    notify(first, ' try 0')
  end
end

-- A repeated request finds its own hold, which may have been downgraded since.
local function acquireReadWrite(op, deadline)
  if clock() > deadline then
    return { 'late' }
  end
  local size = hashCall('HLEN', op.lock)
  if size ~= 0 then
    if not size or size == 1 or not readMode(op) or not survey(op, size - 1) then
      local current, content = readLock(op.lock)
      if current then
        return joinQueue(op, { 'busy', current, redis.call('PTTL', op.lock) })
      end
      checkRole(op.lock)
      return { 'other', content, redis.call('PTTL', op.lock), '' }
    end
    local field, token, revoked = ownHold(op, op.owner)
    if field and not revoked then
      checkRole(op.lock)
      return { 'ok', tonumber(token), extendOwnHold(op, op.owner, field, op.ttl) }
    elseif op.holder and (revoked or not op.lost and (op.holder.writes or op.kind == 'write')) then
      return heldResult(op)
    end
  end
  local first = op.queued and blockingTicket(op)
  if first then
    return blockedResult(op, first)
  end
  local result = createHold(op)
  if op.kind == 'write' and type(result) == 'number' then
    raiseTrace(traceKey(op.queue), result - 1)
  end
  if op.queued and type(result) == 'number' then
    pcall(leaveQueue, op)
  end
  return result
end
