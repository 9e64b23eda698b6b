-- Serves a lock's tickets in order; see ticket.lua for their format.
--
-- The messages to a ticket's client are:
--
--   "OWNER grant REQUEST TOKEN TIME [TTL]"  it holds the lock, for TTL or else for LIFE from after that
--                                           request; TIME is that of the grant, in server ms
--   "OWNER try DELAY"                       it should send an acquire after DELAY ms
--
-- A client with tickets also subscribes to the lock's channel, and to a channel with the
-- queue's name. The difference between their subscribers is the waiters without tickets.

-- The longest life in ms of any client's ticket.
local maxLife = 30000

-- subscribers returns the number of subscribers of a channel, or nil if it is unknown.
local function subscribers(channel)
  return redis.pcall('PUBSUB', publishMode == 'PUBLISH' and 'NUMSUB' or 'SHARDNUMSUB', channel)[2]
end

-- notify sends a message to the client of a ticket.
local function notify(t, message)
  redis.call(publishMode == 'PUBLISH' and 'PUBLISH' or 'SPUBLISH', t.inbox, t.owner .. message)
end

-- ticketAt returns the ticket whose first member has an index, or nil.
local function ticketAt(queue, index)
  local member = redis.call('ZRANGE', queue, index, index, 'WITHSCORES')
  if not member[1] then
    return nil
  end
  local expiry, life, block, floor, owner, state, grantable, kind, inbox, request =
    string.match(member[1], '^(%d+) (%d+) (%d+) (%d+) (%S+) (.)(.).(%S?)%S* (%S+) (%d+)')
  return {
    score = member[2], text = member[1], left = expiry - math.floor(clock() / 1000),
    life = tonumber(life), block = tonumber(block), floor = tonumber(floor), owner = owner, state = state,
    grantable = grantable == 'g', inbox = queue .. ':' .. inbox, request = request,
    kind = kind == '' and 'mutex' or kind == 'p' and 'permit' or kind == 'w' and 'write' or 'read', called = kind == 'c',
  }
end

-- confirmedTTL returns the TTL that a release may grant to a ticket in place of its life, if any.
-- Where the server does not count subscribers, the waiter may have been killed unnoticed.
local function confirmedTTL(t)
  local ticket, left = t.text, t.left
  --include inline/advance
  return t.subscribers and tonumber(confirmed or '')
end

-- grantMessage returns the message about a grant to a ticket. ttl is the result of confirmedTTL.
local function grantMessage(t, token, ttl)
  local message = ' grant ' .. t.request .. ' ' .. token .. ' ' .. math.floor(clock() / 1000)
  return ttl and message .. string.format(' %.0f', ttl) or message
end

-- askToConfirm calls a ticket that has just become the first. t may be nil.
local function askToConfirm(queue, t)
  local following = t and t.text
  --include inline/ask
end

-- removeTicket deletes the whole queue if it cannot remove the ticket, which must not be
-- served twice.
local function removeTicket(queue, score)
  if redis.pcall('ZREMRANGEBYSCORE', queue, score, score + 1) ~= 2 then
    redis.call('PEXPIRE', queue, '0')
  end
end

-- suspectTickets shortens the fair tickets at the front whose clients are disconnected. They
-- expire together, unless their clients are only reconnecting and poll in time.
local function suspectTickets(queue, t)
  local index = 0
  repeat
    t.left = math.min(t.left, minLife)
    t.text = string.gsub(t.text, '^%d+( %d+ %d+ %d+ %S+ )f', (math.floor(clock() / 1000) + t.left) .. '%1p')
    rewriteTicket(queue, t.score, t.text)
    index = index + 2
    t = ticketAt(queue, index)
  until not t or t.state ~= 'f' or subscribers(t.inbox) ~= 0
end

-- firstTicket removes dead tickets from the front and returns the first live one, or nil.
-- The ticket of caller is known to be live.
local function firstTicket(queue, caller)
  while true do
    local t = ticketAt(queue, '0')
    if not t or t.owner == caller then
      return t
    end
    -- More time than any ticket has means that the clock was set back.
    if t.left > 0 and t.left < 2 * maxLife then
      t.subscribers = subscribers(t.inbox)
      t.reachable = t.subscribers ~= 0
      if t.reachable or t.state == 'p' then
        return t
      elseif t.state == 'f' then
        suspectTickets(queue, t)
        return t
      end
    end
    removeTicket(queue, t.score)
  end
end

-- reachableTicket returns the first ticket from an index on that can be notified, or nil.
local function reachableTicket(queue, index)
  local t = ticketAt(queue, index)
  while t and subscribers(t.inbox) == 0 do
    index = index + 2
    t = ticketAt(queue, index)
  end
  return t
end

-- callFirst notifies the first ticket, and with a reader all readers before the next writer.
-- They are marked, so that each is called once. If quick is set, it stops at a marked one.
local function callFirst(queue, t, message, quick)
  if t.kind ~= 'read' then
    return notify(t, message)
  end
  local index = 0
  while t and (t.kind == 'read' or t.left <= 0) and not (quick and t.called) do
    if t.kind == 'read' and not t.called then
      notify(t, message)
      rewriteTicket(queue, t.score, (string.gsub(t.text, '^(%d+ %d+ %d+ %d+ %S+ ...)r', '%1c')))
    end
    index = index + 2
    t = ticketAt(queue, index)
  end
end

-- ticketResult returns the start of the result if a free lock is reserved for a ticket.
local function ticketResult(t)
  local owner, left = 'ticket:' .. t.owner, math.min(t.left, 1000)
  return t.kind == 'mutex' and { 'busy', owner, left } or { 'other', 'own-' .. t.kind, left, owner }
end

-- putTicket creates or extends the ticket of an acquire and returns its position.
local function putTicket(op)
  local queue, life = op.queue, math.min(op.ttl, firstTerm)
  local left = string.sub(op.ticket, 1, 1) == 'p' and minLife or math.max(life, minLife)
  local score = op.queued and findTicket(queue, op.owner)
  local last = op.queued and not score and scoreAt(queue, '-1') -- nil if op has just emptied the queue
  if last then
    score = string.sub(op.ticket, 3, 3) == 'r' and scoreAt(queue, '0') - 2 or last + 1
  end
  local place = score and math.max(position(queue, score), 1) or 1
  local ticket = place == 1 and op.ticket or string.gsub(op.ticket, '%+%d+', '+')
  local text = (math.floor(clock() / 1000) + left) .. string.format(' %d %d %.0f ', life, op.block, op.floor) .. op.owner .. ' ' .. ticket
  if score and not last then
    rewriteTicket(queue, score, text)
  elseif last then
    redis.call('ZADD', queue, score, text, score + 1, op.owner)
  elseif #KEYS == 1 then
    -- The slot's old node may still have the queue, and could not move it onto another.
    error('TRYAGAIN the slot is moving', 0)
  else
    redis.call('ZADD', queue, '0', text, '1', op.owner)
  end
  keepQueue(queue)
  return place
end

-- joinQueue completes a "busy" or "other" result with the position of op's ticket.
local function joinQueue(op, result)
  checkRole(op.lock)
  local ok, place = true, 0
  if op.ticket ~= '' then
    ok, place = pcall(putTicket, op)
  end
  table.insert(result, 0)
  table.insert(result, ok and place or 0)
  table.insert(result, ok and '' or type(place) == 'table' and place.err or place)
  return result
end

-- cancelTicket removes the ticket of an owner and reports whether it existed.
local function cancelTicket(queue, owner)
  redis.call('ZREMRANGEBYSCORE', queue, '1', '0') -- has no effect, but lets a full server accept ZADD
  local score = findTicket(queue, owner)
  if score then
    removeTicket(queue, score)
  end
  return score
end

-- admit returns the result of an acquire, or nil if the queue does not affect it.
local function admit(op, current)
  if op.ticket == 'pass' then
    if op.queued then
      cancelTicket(op.queue, op.owner)
    end
    return nil
  elseif current == false then
    op.position = putTicket(op)
    return nil
  elseif current then
    return { 'busy', string.sub(current, 1, 600), redis.call('PTTL', op.lock), 0, putTicket(op) }
  end
  local first = firstTicket(op.queue, op.owner)
  if not first then
    return nil
  elseif first.owner == op.owner then
    removeTicket(op.queue, first.score)
    return nil
  end
  local place = op.ticket ~= '' and putTicket(op) or 0
  if place == 1 then
    cancelTicket(op.queue, op.owner)
    return nil
  end
  -- The first ticket's client may not know that the lock is free, or may die before it acts.
  pcall(callFirst, op.queue, first, ' try 0', true)
  local result = ticketResult(first)
  table.insert(result, 0)
  table.insert(result, place)
  return result
end

-- queueAcquire adds the position to a "busy" result. If the queue is unusable, it adds 0 and
-- the reason. The ticket "pass" is for a waiter that can neither queue nor be given turns.
local function queueAcquire(op, current)
  if current == op.owner or current ~= nil and op.ticket == '' then
    return nil
  end
  local ok, result = pcall(admit, op, current)
  if ok then
    return result
  elseif current then
    local reply = busy(op.lock, current)
    reply[4], reply[5], reply[6] = 0, 0, type(result) == 'table' and result.err or result
    return reply
  end
end

-- hasUnqueued reports whether a client without tickets may be subscribed to the lock.
local function hasUnqueued(op)
  return (op.redissonWaiters or 0) > 0 or (subscribers(op.channel) or 1) > (subscribers(op.queue) or 0)
end

-- passOn gives a released lock to the first ticket, or tells it to acquire. It reports
-- whether that suffices; otherwise the release must be published to all waiters.
--
-- Waiters without tickets go first if op.headStart is 2, which is for those that poll,
-- or if it is 1 and any is subscribed. If it is 3, the release is always published.
local function passOn(op)
  local first = firstTicket(op.queue)
  if not first or not first.reachable then
    return false
  elseif op.rest > 0 then
    notify(first, ' try 0')
    -- The others must learn that the work has ended, or a loss of data would keep them out.
    return op.rest < 1000 and not hasUnqueued(op)
  elseif op.headStart == 2 or op.headStart == 1 and hasUnqueued(op) then
    callFirst(op.queue, first, op.headStart == 2 and ' try 50' or ' try 25')
    return not hasUnqueued(op)
  end
  -- A grantable ticket expects the default token options. One of v0.2.0 uses its whole block,
  -- so a smaller one would give two holders the same token.
  -- Another program's field may have kept the key. A grant is never undone, because a
  -- message can reach a client that the server does not count.
  local ttl = confirmedTTL(first)
  local token = first.grantable and first.kind == 'mutex' and not counterTTL and redis.call('PTTL', op.lock) == -2
    and grant(op.lock, op.counter, first.owner, ttl or first.life, first.block, first.floor, 'whole')
  if token then
    raiseTrace(traceKey(op.queue), token - 1)
    removeTicket(op.queue, first.score)
    notify(first, grantMessage(first, formatToken(token), ttl))
    askToConfirm(op.queue, ticketAt(op.queue, '0'))
  else
    callFirst(op.queue, first, ' try 0')
  end
  -- If the new hold may expire before the next waiter's refresh, that waiter must know.
  local second = first.life < minLife and reachableTicket(op.queue, token and 0 or 2)
  if second and 3 * first.life < second.life then
    notify(second, ' try 0')
  end
  return op.headStart ~= 3
end

-- withdraw removes the ticket of a waiter that gave up. If it was the first, its
-- successor takes over watching the lock. Readers may have been waiting only for it.
local function withdraw(op)
  local score = cancelTicket(op.queue, op.owner)
  if not score then
    return
  end
  local wasFirst = (scoreAt(op.queue, '0') or score) >= score
  local first = wasFirst and firstTicket(op.queue) or ticketAt(op.queue, '0')
  if first and first.kind == 'read' then
    local current, content = readLock(op.lock, op.queue)
    if current == nil or content == 'read' or content == 'own-read' then
      return callFirst(op.queue, first, ' try 0')
    end
  end
  if not wasFirst then
    return
  elseif first and first.reachable then
    notify(first, ' try 0')
  elseif redis.call('PTTL', op.lock) == -2 then
    publish(publishMode, op.channel, '0')
  end
end

-- queueRelease returns a result if only tickets were notified. The release stands even if
-- the queue is unusable.
local function queueRelease(op, freed)
  local ok, passed = pcall(freed and passOn or withdraw, op)
  return ok and passed and -2 or nil
end
