-- Grants and their tokens, for batch.lua.
--
-- The token mark is one key per server, without a TTL. Every token exceeds the mark that
-- its call found, so a counter that is at most the mark may expire early, whatever the clock
-- does afterwards. Clients, also those of v0.10.0, read the counter to tell a release from a
-- loss of data, and sharded servers have no mark. So it stays while the lock is held, and until
-- the clock has passed it by a minute. Other counters stay for a day.

local function clock()
  --include inline/clock
  return now
end

-- readBase reports whether tokens can be computed.
local function readBase()
  clock()
  if clockToken then
    --include inline/mark
  end
  return base ~= nil
end

-- counterLifetime returns the TTL in ms of a counter whose lock is held for ttl.
local function counterLifetime(token, ttl)
  if counterTTL or not mark then
    return counterTTL or 86400000
  end
  local lead = token > mark and 86400000 or math.min(math.ceil((token - clockToken) / 1000), 86400000)
  return math.max(ttl, lead, 30000) + 60000
end

-- mint reserves a block of tokens. It returns the last one, or nil and the reason.
--
-- After a loss of data, tokens continue from the clock. So a mutex gets its block only if that
-- ends within maxBlockLead of the clock. Otherwise it gets one token if fit is "shrink", and none
-- if fit is "whole". A whole block ends on an even token and a shrunk one on an odd token, so the
-- counter alone answers a repeated request.
local function mint(counter, ttl, block, floor, fit)
  if not readBase() then
    return nil, 'unknown epoch'
  end
  local last, badValue = readCounter(counter)
  if last == false then
    return nil, badValue
  end
  local token = math.max(last or 0, floor, base - 1) + block
  if fit and block > 1 then
    if token <= clockToken + maxBlockLead then
      token = token + token % 2
    elseif fit == 'whole' then
      return nil
    else
      token = token - block + 1
      token = token + 1 - token % 2
    end
  end
  if token >= tokenLimit then
    return nil, 'floor ' .. formatToken(floor)
  end
  local text = formatToken(token)
  -- A counter or floor that is far ahead must not raise the tokens of all locks.
  if mark and token > mark and token < base + 60000000 then
    mark = try('SET', markKey, text).ok and token
  end
  writeCounter(counter, text, counterLifetime(token, ttl))
  return token
end

-- grant creates a hold on a free lock. Its results are those of mint.
local function grant(lock, counter, owner, ttl, block, floor, fit)
  local token, reason = mint(counter, ttl, block, floor, fit)
  if token then
    createLock(lock, owner, ttl)
  end
  return token, reason
end

-- extendHold is like extendTTL, but also keeps the counter.
local function extendHold(lock, counter, ttl)
  ttl = extendTTL(lock, ttl)
  if not counterTTL then
    keepCounter(counter, ttl)
  end
  return ttl
end

-- trimCounter shortens the TTL of a counter whose hold ends in ttl ms, earlier than planned.
local function trimCounter(counter, ttl)
  local last = markKey and not counterTTL and readBase() and mark and tonumber(try('GET', counter) or '')
  if last and last <= mark then
    try('PEXPIRE', counter, counterLifetime(last, ttl))
  end
end

local roleChecked, roleError

-- checkRole makes the call fail on a replica, whose data may be stale. An operation that
-- has not written must call it.
local function checkRole(lock)
  if not roleChecked then
    roleChecked, roleError = true, replicaError(lock)
  end
end

local function busy(lock, current)
  checkRole(lock)
  return { 'busy', string.sub(current or '', 1, 600), redis.call('PTTL', lock) }
end
