-- Acquires locks on a quorum node with tokens that the client has chosen. The node must
-- be voting and must not have granted an equal or greater token for the lock.
--
-- KEYS   For each proposal, its lock and its token counter. Then the node record and the
--        group marks.
-- ARGV   1  the client's estimate of the server time in µs
--        2  run ID if this copy of the script is pinned to it, otherwise ""
--        Then, for each proposal: owner ID, TTL in ms, deadline of the request in server µs,
--        token, group of the lock, and a mode: "repair" if other nodes have already granted the
--        lock, "RANK WINDOW" for a claim (see driver.Claim), otherwise "".
-- Reply  The time if every proposal has created a hold, otherwise {time, result of each...}:
--        the token, for a new hold
--        {"ok", token, PTTL} if the owner already holds the lock
--        {"busy", owner ID, PTTL, latest token}, with "ticket:" before the owner ID of a claim
--        {"other", content code, PTTL, owner of a read-write lock, latest token}
--        {"late"} if the deadline has passed
--        {"quarantine"} if the node does not vote
--        {"outdated", latest token}
--        {"corrupt", value of the counter}
--        {"corrupt-record", value of the node record}
--        "failed" if a command has failed for one of several proposals, which then has no new hold
--
-- A repeated request finds its own hold and token, and extends the hold if needed. A copy
-- that arrives after the release or after a greater token is outdated. A delayed repair is
-- rejected only by its deadline.
--
-- The node record tells by the clock whether a counter may have expired, so it misses an
-- expiry after which the clock was set back. A counter is therefore short-lived only if the
-- mark of its group covers it. One mark for all locks would reject concurrent proposals.

-- The client calls a pinned copy without arguments to load it.
if #ARGV == 0 then
  return 'loaded'
end
local KEYS, ARGV, tonumber, max = KEYS, ARGV, tonumber, math.max
local now, recordKey, marksKey = serverTime(ARGV[1]), KEYS[#KEYS - 1], KEYS[#KEYS]
local serverRun = ARGV[2] ~= '' and ARGV[2]
local run, storedFloor, mark, quarantinedRun, storedDue, unused -- the node record; run is nil until it is read
local lifetimeTexts = {} -- formatting a number is as slow as a command

-- readClaim reports whether key has a claim. If that precedes a proposal with the given mode,
-- it also returns the claim's window and owner.
local function readClaim(key, mode)
  local claim = redis.pcall('GET', key)
  if type(claim) ~= 'string' then
    return false
  end
  local rank, window, owner = string.match(claim, '^(%d+) (%d+) (.+)$')
  if rank and rank + 0 < (tonumber(string.match(mode, '^%d+')) or tokenLimit) then
    return true, window + 0, owner
  end
  return rank ~= nil
end

-- propose runs the proposal whose arguments start at ARGV[a].
local function propose(lock, counter, a)
  local owner, ttl, token, group = ARGV[a], ARGV[a + 1], ARGV[a + 3] + 0, ARGV[a + 4]
  if now > ARGV[a + 2] + 0 then
    return { 'late' }
  end
  local current, content, rwOwner = readLock(lock)
  if current == false and not rwOwner then
    return { 'other', content, redis.call('PTTL', lock), '', 0 }
  end
  if not run then
    run, storedFloor, mark, quarantinedRun, storedDue = readNodeRecord(recordKey)
    if not run then
      return { 'corrupt-record', storedFloor }
    end
    storedFloor, mark, storedDue = storedFloor + 0, mark + 0, storedDue + 0
    unused = isUnused(run, storedFloor, mark)
  end
  serverRun = serverRun or currentRun()
  if run ~= serverRun then
    return { 'quarantine' }
  end
  local last, badValue = readCounter(counter)
  if last == false then
    return { 'corrupt', badValue }
  end
  local floor, due = unused and mark or storedFloor, storedDue
  if not last and now >= due then
    -- The counter may have expired.
    floor, due = mark, tokenLimit
  end
  local groupMark = tonumber(redis.pcall('HGET', marksKey, group) or 0)
  groupMark = groupMark and groupMark < tokenLimit and groupMark
  last = max(last or groupMark or 0, floor)
  if current == false then
    return { 'other', content, redis.call('PTTL', lock), rwOwner, last }
  end
  local mode, claimKey = ARGV[a + 5], string.sub(counter, 1, -6) .. 'claim' -- in place of "token"
  if current and current ~= owner then
    local left, rank = redis.call('PTTL', lock), tonumber(string.match(mode, '^%d+'))
    if rank and rank < last and not select(2, readClaim(claimKey, mode)) then
      -- The waiter tries again by the end of the hold. A full server may refuse the write.
      redis.pcall('SET', claimKey, mode .. ' ' .. owner, 'PX', left + 2000)
    end
    return { 'busy', string.sub(current, 1, 600), left, last }
  end
  local claimed, window, claimant
  if not current and mode ~= 'repair' then
    claimed, window, claimant = readClaim(claimKey, mode)
  end
  if window then
    local left = redis.call('PTTL', claimKey)
    if left < 0 or left > window then
      redis.call('PEXPIRE', claimKey, window)
      left = window
    end
    return { 'busy', 'ticket:' .. claimant, left, last }
  elseif mode ~= 'repair' and (token < last or token == last and not current) then
    return { 'outdated', last }
  end

  local highest, text = token, ARGV[a + 3]
  if last > token then
    highest, text = last, formatToken(last)
  end
  local lifetime, farAhead = (counterTTL or 86400000) + 0, max(now, floor) + 86400000000
  if groupMark and mark <= farAhead then
    if highest > farAhead then
      -- Account for the short-lived counters now, so that their expiry does not make this
      -- token the floor of all locks.
      floor, due = mark, tokenLimit
    elseif not counterTTL and (highest <= groupMark or tonumber(redis.pcall('HSET', marksKey, group, text))) then
      lifetime = ttl + 60000
    end
  end
  if current and not counterTTL then
    lifetime = max(lifetime, redis.call('PTTL', counter)) -- the hold may have been extended
  end
  lifetimeTexts[lifetime] = lifetimeTexts[lifetime] or formatToken(lifetime)
  writeCounter(counter, text, lifetimeTexts[lifetime])
  if last > token then -- Only lookups need this, so its failure does not stop the repair.
    pcall(writeCounter, repairKey(counter), ARGV[a + 3] .. ' ' .. owner, lifetimeTexts[lifetime])
  end
  -- The counter's expiry, with a margin of one second.
  local expiry = lifetime == 0 and tokenLimit or now + 1000 * lifetime - 1000000
  if unused or token > mark or expiry < due then
    -- Set the mark one second ahead, so that most votes do not need to write it.
    writeNodeRecord(recordKey, run, floor, max(token + 1000000, mark), quarantinedRun, math.min(due, expiry))
    -- The next proposal must read the new record.
    run = nil
  end
  if current then
    return { 'ok', token, extendTTL(lock, ttl + 0) }
  end
  if claimed then
    redis.call('PEXPIRE', claimKey, 0) -- the hash layout does not require DEL
  end
  createLock(lock, owner, ttl)
  return token
end

if #KEYS == 4 then
  local result = propose(KEYS[1], KEYS[2], 3)
  return type(result) == 'number' and now or { now, result }
end
local reply, allNew = { now }, true
for i = 1, #KEYS / 2 - 1 do
  local ok, result = pcall(propose, KEYS[2 * i - 1], KEYS[2 * i], 6 * i - 3)
  reply[i + 1], allNew = ok and result or 'failed', allNew and ok and type(result) == 'number'
end
return allNew and now or reply
