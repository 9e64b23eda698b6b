-- The index of a read-write lock is a sorted set of its readers, by expiry in server ms. It
-- finds the expired readers and the hash's TTL without a scan.
--
-- It is only a cache. It is used if it has as many members as the hash has holds, and one of
-- them is in the hash; Redisson may have added readers, or deleted the hash. Otherwise a
-- scan builds it again. A lock has none until a second reader arrives, and none while
-- Redisson holds it.

local function indexKey(l)
  return l.stem .. 'holds'
end

-- indexReader sets the expiry of a reader, or deletes the index if it cannot. condition is
-- "XX" to change only a reader that is in the index, and otherwise "CH". The client's
-- estimate of the time is not good enough to order readers.
local function indexReader(l, owner, left, condition)
  local now = clock()
  local indexed = now ~= tonumber(ARGV[1])
    and tonumber(redis.pcall('ZADD', indexKey(l), condition, math.floor(now / 1000) + left, owner))
  if not indexed then
    deleteKey(indexKey(l))
  end
  return indexed
end

local function unindexReader(l, owner)
  local removed = tonumber(redis.pcall('ZREM', indexKey(l), owner))
  if not removed then
    deleteKey(indexKey(l))
  end
  return removed
end

-- surveyIndex is survey for a valid index. It reports whether there is one.
local function surveyIndex(l, holds)
  local index, now = indexKey(l), math.floor(clock() / 1000)
  local last = redis.pcall('ZRANGE', index, holds - 1, holds, 'WITHSCORES')
  if #last ~= 2 or last[2] + 0 <= now or redis.call('HEXISTS', l.lock, last[1]) == 0 then
    return false
  end
  while holds > 1 do
    local first = redis.call('ZRANGE', index, '0', '0', 'WITHSCORES')
    if first[2] + 0 >= now then
      break
    elseif not unindexReader(l, first[1]) then
      return false
    end
    redis.call('HDEL', l.lock, first[1])
    holds = holds - 1
  end
  l.holder, l.left, l.indexed = { owner = last[1] }, last[2] - now, true
  return true
end

-- survey removes the expired holds from a hash with the given number of holds, and deletes
-- it if none remain. It returns false if the hash is not a lock. Otherwise it sets:
--
--   l.holder   a hold, or nil; preferably a writer, and then one of Redisson
--   l.left     the longest remaining time of any hold, in ms
--   l.indexed  whether the index has all holds
local function survey(l, holds, leaving)
  if surveyIndex(l, holds) then
    return true
  end
  l.mode = l.mode or redis.call('HGET', l.lock, 'mode')
  local live, expired = scanHolds(l, leaving)
  if not live then
    return false
  end
  for _, h in ipairs(expired) do
    redis.call('HDEL', l.lock, h.field)
  end
  l.holder, l.left = live[1], 0
  for _, h in ipairs(live) do
    l.left = math.max(l.left, h.left)
    if h.writes or h.foreign and not l.holder.writes then
      l.holder = h
    end
  end
  deleteKey(indexKey(l))
  if not l.holder then
    redis.call('HDEL', l.lock, 'mode')
  elseif not l.holder.writes and not l.holder.foreign then
    l.indexed = true
    for _, h in ipairs(live) do
      l.indexed = l.indexed and indexReader(l, h.owner, h.left, 'CH')
    end
    redis.call('PEXPIRE', indexKey(l), l.left)
  end
  return true
end

-- fitTTL makes the hash and the index expire with the last hold, after a survey.
local function fitTTL(l)
  local ttl = math.max(l.left, 1)
  redis.call('PEXPIRE', l.lock, ttl)
  if l.indexed then
    redis.call('PEXPIRE', indexKey(l), ttl)
  end
end

-- settle updates a lock after a hold was removed. It sets l.holder as survey does.
local function settle(l)
  local holds = redis.call('HLEN', l.lock) - 1
  if holds < 1 then
    redis.call('HDEL', l.lock, 'mode')
  elseif survey(l, holds, true) and l.holder then
    fitTTL(l)
  end
end

-- extendOwnHold raises the remaining time of a hold to at least ttl, and returns it. It also
-- repairs the TTLs that Redisson's renewals shorten.
local function extendOwnHold(l, owner, field, ttl)
  local left = math.max(redis.call('PTTL', recordKey(l, owner)), ttl)
  redis.call('PEXPIRE', recordKey(l, owner), left) -- first, so that a full server accepts the rest
  if field == owner then
    if redis.call('HGET', l.lock, 'mode') == 'read' then
      redis.call('SET', timeoutKey(l, owner, 1), ownTimeout, 'PX', left)
    end
    if left == ttl and indexReader(l, owner, left, 'XX') then
      extendTTL(indexKey(l), left)
    end
  end
  extendTTL(l.lock, left)
  return left
end
