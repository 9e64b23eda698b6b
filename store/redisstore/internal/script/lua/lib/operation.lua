-- The operations of batch.lua in full.

-- A repeated acquire finds its own hold, extends it if needed and returns the same tokens.
-- The counter cannot have changed, because no other owner was granted the lock. A copy
-- that arrives after the release is rejected by its deadline.
local function acquire(op, deadline)
  if clock() > deadline then
    return { 'late' }
  end
  local lock, counter = op.lock, op.counter
  local current, content, rwOwner = readLock(lock, op.queue)
  if (current ~= false or rwOwner) and (op.queued or op.ticket ~= '' and current ~= nil) then
    local result = queueAcquire(op, current)
    if result then
      return result
    end
  end
  if current == nil then
    local token, reason = grant(lock, counter, op.owner, op.ttl, op.block, op.floor, 'shrink')
    if token then
      raiseTrace(traceKey(op.queue), token - 1)
    end
    return token or { 'corrupt', reason }
  end
  checkRole(lock)
  if current == false then
    return { 'other', content, redis.call('PTTL', lock), rwOwner or '', 0, op.position }
  elseif current ~= op.owner then
    return busy(lock, current)
  end
  local token, reason = readCounter(counter)
  if token == nil then
    -- The counter was lost. New tokens are safe, because the caller never used the first.
    token, reason = mint(counter, op.ttl, op.block, op.floor, 'shrink')
  end
  return token and { 'ok', token, extendHold(lock, counter, op.ttl) } or { 'corrupt', reason }
end

-- A refill gives the holder further tokens. It needs no deadline, because it creates no hold.
local function refill(op)
  if not isHeldBy(op.lock, op.owner) then
    checkRole(op.lock)
    return { 'gone' }
  end
  -- A late copy may follow an Extend, and the counter must outlast the hold.
  local token, reason = mint(op.counter, math.max(op.ttl, redis.call('PTTL', op.lock)), op.block, op.floor, 'shrink')
  return token or { 'corrupt', reason }
end

-- endHold ends the hold that is stored as value, and reports whether it existed. If a
-- minimum hold remains, a tombstone keeps the lock unavailable for that long.
local function endHold(op, value)
  if op.rest == 0 then
    return deleteLock(op.lock, value)
  elseif not isHeldBy(op.lock, value) then
    return false
  end
  replaceOwner(op.lock, value, 'rest:' .. op.owner)
  redis.call('PEXPIRE', op.lock, op.rest)
  if not counterTTL then
    keepCounter(op.counter, op.rest)
  end
  return true
end

-- A repeated or delayed release finds no hold. Owner IDs are unique, and a tombstone does
-- not match its owner ID.
local function release(op, trim)
  op.data = not op.freed and keepData(op)
  local freed = op.freed or endHold(op, op.owner) or endHold(op, 'revoked:' .. op.owner)
  if not freed then
    checkRole(op.lock)
  elseif trim then
    trimCounter(op.counter, op.rest)
  end
  local result = op.queued and queueRelease(op, freed)
  if result then
    return result
  elseif freed then
    -- A tombstone wakes the waiters too, because they may expect a later expiry.
    return publish(publishMode, op.channel, '0')
  end
  local token = try('GET', op.counter)
  return type(token) == 'string' and token or ''
end

-- loadReadWrite creates the functions of read-write locks, which a mutex does not need.
local function loadReadWrite()
  --include rw/operations
end

-- loadSemaphore does the same for semaphores.
local function loadSemaphore()
  --include sem/operations
end

-- staysOut reports whether a waiter that has noticed a loss of data must not acquire the lock.
local function staysOut(op, loss)
  --include lib/stayout
end

-- standIn runs the acquire of a stand-in.
local function standIn(op, deadline)
  local run = op.run
  --include lib/standin
end

local readWriteOperations, semaphoreOperation

-- runOperation runs an operation of the series that starts at ARGV[i]. It returns the result,
-- an error reply if the whole call must fail, and what keepData has found.
function runOperation(code, releases, shared, i, owner, channel, lock, counter, queue, queueTTL, freed, loss)
  local stem = shared and queue
  if shared then
    queue = stem .. 'queue'
    queueTTL = queueTTL or try('PTTL', queue)
  end
  local queueErr = type(queueTTL) ~= 'number'
  local op = { lock = lock, counter = counter, queue = queue, owner = owner, queued = not queueErr and queueTTL ~= -2, freed = freed }
  local run, argument
  if releases then
    op.rest, op.channel = tonumber(ARGV[i + 2]), channel
    if op.rest < 0 then
      op.rest, op.headStart = 0, -op.rest
    end
    run, argument = release, code == 't'
  else
    op.block, op.ttl, op.floor, op.ticket = tonumber(code), tonumber(ARGV[i + 2]), tonumber(ARGV[i + 4]), ARGV[i + 5]
    run, argument = op.ticket == '+' and refill or acquire, tonumber(ARGV[i + 3])
    if loss then
      local ok, out = pcall(staysOut, op, loss)
      if out or not ok then
        return { 'erased' }, roleError
      end
      local refusal = not mayGrant and { 'life' } or checkShadow and checkShadow(lock, string.sub(queue, 1, -6), owner)
      if refusal then
        return refusal, roleError
      end
    end
    op.lost = string.match(op.ticket, '^%^(.*)')
  end
  if shared then
    if queueErr and not releases then -- it must not pass tickets that it cannot see
      return { 'error', queueTTL.err }
    end
    op.stem, op.block, op.ttlText = stem, 1, ARGV[i + 2]
    if string.find(code, '^[PV]') then
      semaphoreOperation = semaphoreOperation or loadSemaphore()
      run, op.code = semaphoreOperation, code
    else
      readWriteOperations = readWriteOperations or loadReadWrite()
      run, op.kind = readWriteOperations[code], code == 'R' and 'read' or 'write'
    end
  end
  if op.lost then
    run, op.run = standIn, run
  end
  if single then
    local result = run(op, argument)
    return result, roleError, op.data
  end
  local ok, result = pcall(run, op, argument)
  if not ok then
    checkRole(lock)
    -- The prefix is that of any script error, after which something may have been written.
    result = { 'error', 'ERR user_script: ' .. (type(result) == 'table' and result.err or tostring(result)) }
  end
  return result, roleError, op.data
end
