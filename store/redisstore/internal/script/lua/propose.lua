-- Acquires a lock on a quorum node with a token that the client has chosen. The node must
-- be voting and must not have granted an equal or greater token.
--
-- KEYS   1  lock
--        2  token counter
--        3  node record
--        4  group marks
-- ARGV   1  owner ID
--        2  TTL in ms
--        3  deadline of the request, in server µs
--        4  token
--        5  group of the lock
--        6  the client's estimate of the server time in µs
--        7  "repair" if other nodes have already granted the lock, otherwise ""
--        8  run ID, only if this copy of the script is pinned to it
-- Reply  "ok TIME TOKEN TTL"
--        {"busy", time, owner ID, PTTL, latest token}
--        {"other", time, content code, PTTL, owner of a read-write lock, latest token}
--        {"late", time} if the deadline has passed
--        {"quarantine", time} if the node does not vote
--        {"outdated", time, latest token}
--        {"corrupt", time, value of the counter}
--        {"corrupt-record", time, value of the node record}
--        Only "ok" writes.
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
local now, nowText = serverTime(ARGV[6])
if now > tonumber(ARGV[3]) then
  return { 'late', now }
end
local lock, counter, owner, ttl, token = KEYS[1], KEYS[2], ARGV[1], ARGV[2], tonumber(ARGV[4])

local current, content, rwOwner = readLock(lock)
if current == false and not rwOwner then
  return { 'other', now, content, redis.call('PTTL', lock), '', 0 }
end
local run, floor, mark, quarantinedRun, due = readNodeRecord(KEYS[3])
if not run then
  return { 'corrupt-record', now, floor }
elseif run ~= (ARGV[8] or currentRun()) then
  return { 'quarantine', now }
end
local last, badValue = readCounter(counter)
if last == false then
  return { 'corrupt', now, badValue }
end
due = tonumber(due)
local unused = isUnused(run, floor, mark)
if unused then
  floor = mark
end
if not last and now >= due then
  -- The counter may have expired.
  floor, due = mark, tokenLimit
end
local groupMark = tonumber(redis.pcall('HGET', KEYS[4], ARGV[5]) or 0)
groupMark = groupMark and groupMark < tokenLimit and groupMark
last = math.max(last or groupMark or 0, tonumber(floor))
if current == false then
  return { 'other', now, content, redis.call('PTTL', lock), rwOwner, last }
elseif current and current ~= owner then
  return { 'busy', now, string.sub(current, 1, 600), redis.call('PTTL', lock), last }
elseif ARGV[7] ~= 'repair' and (token < last or token == last and not current) then
  return { 'outdated', now, last }
end

local text = last > token and formatToken(last) or ARGV[4]
local lifetime, farAhead = counterTTL or '86400000', math.max(now, tonumber(floor)) + 86400000000
if groupMark and tonumber(mark) <= farAhead then
  if math.max(last, token) > farAhead then
    -- Account for the short-lived counters now, so that their expiry does not make this
    -- token the floor of all locks.
    floor, due = mark, tokenLimit
  elseif not counterTTL and (math.max(last, token) <= groupMark or tonumber(redis.pcall('HSET', KEYS[4], ARGV[5], text))) then
    lifetime = ttl + 60000
  end
end
if current and not counterTTL then
  lifetime = math.max(tonumber(lifetime), redis.call('PTTL', counter)) -- the hold may have been extended
end
writeCounter(counter, text, lifetime)
-- The counter's expiry, with a margin of one second.
local expiry = lifetime == '0' and tokenLimit or now + 1000 * lifetime - 1000000
if unused or token > tonumber(mark) or expiry < due then
  -- Set the mark one second ahead, so that most votes do not need to write it.
  writeNodeRecord(KEYS[3], run, floor, math.max(token + 1000000, tonumber(mark)), quarantinedRun, math.min(due, expiry))
end
if current then
  ttl = extendTTL(lock, tonumber(ttl))
else
  createLock(lock, owner, ttl)
end
return 'ok ' .. nowText .. ' ' .. ARGV[4] .. ' ' .. ttl
