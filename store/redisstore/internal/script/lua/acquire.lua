-- Acquires a free lock, and sets its TTL and token atomically.
--
-- KEYS   1  lock
--        2  token counter
-- ARGV   1  owner ID
--        2  TTL in ms
--        3  deadline of the request, in server µs
--        4  floor, which the token must exceed
--        5  TTL of the counter in ms, or 0 for none
--        6  the client's estimate of the server time in µs
--        The remaining arguments are optional as a group.
--        7  "plus one" to increment another library's counter, otherwise ""
--        8  minimum epoch (see epoch.lua)
--        9  offset that is added to the epoch, or -1 for twice the cluster node's epoch
-- Reply  "ok TIME TOKEN TTL"; a string is cheaper to build than a table
--        {"busy", time, owner ID, PTTL}
--        {"other", time, content code, PTTL, owner of a read-write lock}
--        {"late", time} if the deadline has passed
--        {"corrupt", time, value of the counter}
--        Only "ok" writes.
--
-- A repeated request finds its own hold, extends it if needed and returns the same token.
-- The counter cannot have changed, because no other owner was granted the lock. A copy
-- that arrives after the release is rejected by its deadline. All checks precede the
-- first write, because Redis does not roll scripts back.

-- The handshake calls the script without arguments to load it.
if #ARGV == 0 then
  return replicaError(KEYS[1]) or 0
end
local now, nowText = serverTime(ARGV[6])
if now > tonumber(ARGV[3]) then
  return { 'late', now }
end
local lock, counter, owner, ttl = KEYS[1], KEYS[2] or ARGV[#ARGV], ARGV[1], ARGV[2]

local current, content, rwOwner = readLock(lock)
if current == false then
  return replicaError(lock) or { 'other', now, content, redis.call('PTTL', lock), rwOwner or '' }
end
if current and current ~= owner then
  return replicaError(lock) or { 'busy', now, string.sub(current, 1, 600), redis.call('PTTL', lock) }
end

local last, badValue = readCounter(counter)
if last == false then
  return { 'corrupt', now, badValue }
end
local token = last
-- If the counter was lost, a repeated request gets a new token. That is safe because
-- the caller never received the first one.
local repeated = current and last
if not repeated then
  if last and ARGV[7] == 'plus one' then
    token = last + 1
  else
    -- Days since 2026-01-01.
    local days = math.floor((now - 1767225600000000) / 86400000000)
    local offset = ARGV[9] or 0
    if offset == '-1' then
      offset = 2 * (string.match(tostring(redis.pcall('CLUSTER', 'INFO')), 'cluster_my_epoch:(%d+)') or 0)
    end
    local epoch = math.max(tonumber(ARGV[8] or 0), days) + offset
    token = math.max((last or 0) + 1, now + epoch * 3600000000, tonumber(ARGV[4]) + 1)
  end
  if token >= tokenLimit then
    return { 'corrupt', now, 'floor ' .. ARGV[4] }
  end
end
token = formatToken(token)
if not repeated then
  writeCounter(counter, token, ARGV[5])
end
if current then
  local err = replicaError(lock)
  if err then
    return err
  end
  ttl = extendTTL(lock, tonumber(ttl))
else
  createLock(lock, owner, ttl)
end
return 'ok ' .. nowText .. ' ' .. token .. ' ' .. ttl
