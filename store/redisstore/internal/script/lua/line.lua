-- Keeps the line of a lock on a quorum node; see package quorumline.
--
-- KEYS   1  lock
--        2  line, a sorted set of owner IDs
-- ARGV   1  owner ID
--        2  the start of its wait in server µs; or "left" or "passed" to leave the line, of which
--           the latter also removes those before it
-- Reply  {position or 0, length, head, stored owner of the lock or "", its PTTL}, or 0 after leaving
--
-- Whoever becomes the head or the second gets a message on the channel "LINE:CLIENT".

local lock, line, owner, since = KEYS[1], KEYS[2], ARGV[1], tonumber(ARGV[2])
local before = redis.call('ZRANGE', line, '0', '1')
if since then
  redis.call('PUBLISH', line, '') -- A user who cannot call the next waiter must not join.
  redis.call('ZADD', line, ARGV[2], owner)
  redis.call('PEXPIRE', line, '180000') -- A waiter looks at least about once a minute.
else
  local score = ARGV[2] == 'passed' and redis.pcall('ZADD', line, 'XX', 'INCR', '0', owner)
  if type(score) == 'string' then
    redis.call('ZREMRANGEBYSCORE', line, '-inf', '(' .. score)
  end
  redis.call('ZREM', line, owner)
end

local function channel(member)
  return line .. ':' .. string.match(member, '^[^:]*')
end

-- Killed waiters must not keep a live one from covering for the head, which does not subscribe. One
-- that has only just joined returns when its subscription is confirmed.
for _ = 1, 100 do
  local second = redis.call('ZRANGE', line, '1', '1')[1]
  if not second or second == owner or redis.pcall('PUBSUB', 'NUMSUB', channel(second))[2] ~= 0 then
    break
  end
  redis.call('ZREM', line, second)
end

local members = redis.call('ZRANGE', line, '0', since and '99' or '1')
for i = 1, math.min(#members, 2) do
  if members[i] ~= before[i] and members[i] ~= owner then
    redis.call('PUBLISH', channel(members[i]), '')
  end
end
if not since then
  return 0
end

local position = 0
for i = 1, #members do
  position = members[i] == owner and i or position
end
local holder, content = readLock(lock)
return { position, #members, members[1], string.sub(holder or content or '', 1, 600), redis.call('PTTL', lock) }
