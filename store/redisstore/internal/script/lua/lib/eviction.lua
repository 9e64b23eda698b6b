-- Keeps the shadows for batch.lua; see shadow.lua. setting and index are its arguments.
--
-- A holder that dies leaves its shadow behind. The index therefore has each shadow's key, scored by
-- a time at which it may have expired, and each call that acquires sweeps the oldest.

local function isInLock(lock, stem, owner)
  if not hashLayout then
    local value = try('GET', lock)
    if type(value) == 'string' then
      return string.find(value, owner, 1, true)
    end
  elseif try('HEXISTS', lock, owner) == 1 then -- a reader also needs its record
    return try('HEXISTS', lock, 'mode') == 0 or try('PTTL', stem .. 'hold:' .. owner) ~= -2
  elseif try('HEXISTS', lock, owner .. ':write') == 1 or try('HEXISTS', lock, 'rest:' .. owner) == 1
    or try('HEXISTS', lock, 'revoked:' .. owner) == 1 then
    return true
  end
  local record = try('GET', stem .. 'permit:' .. owner)
  local score = type(record) == 'string' and try('ZADD', lock, 'XX', 'INCR', '0', owner .. string.match(record, ' %d+$'))
  return type(score) == 'string' or type(score) == 'table' and string.find(score.err, 'OOM') -- it then grants nothing
end

local swept

-- sweep removes expired shadows. It must come before the grant, which a server that is full of them refuses.
-- After a removal, that server accepts all writes of the call.
local function sweep()
  swept = true
  for _ = 1, 200 do
    local first = try('ZRANGE', index, '0', '0', 'WITHSCORES')
    if not first[1] or first[2] + 0 > now then
      return
    end
    local time = string.format('%.0f', now)
    try('ZREMRANGEBYSCORE', first[1], '-inf', time)
    local last = try('ZRANGE', first[1], '-1', '-1', 'WITHSCORES')
    if last[1] then
      try('ZADD', index, last[2], first[1])
    elseif type(try('ZREM', index, first[1])) == 'table' then
      try('ZADD', index, '0', first[1])
      try('ZREMRANGEBYSCORE', index, '0', '0')
    end
  end
end

-- checkShadow returns the result of an acquire that must not go on, or nil.
--
-- One hold tells about all. If it is in the lock, it keeps out whatever the others would. If the lock
-- has been evicted, nothing is granted until the shadow is empty.
function checkShadow(lock, stem, owner)
  if keyCount == 1 then -- the shadow may be on the slot's other node
    return { 'error', 'TRYAGAIN the slot is moving' }
  elseif not swept then
    sweep()
  end
  local key = shadowKey(setting, lock)
  while true do
    local last = try('ZRANGE', key, '-2', '-1', 'WITHSCORES')
    local i = last[#last - 1] == owner and #last - 3 or #last - 1
    local holder, score = last[i], tonumber(last[i + 1] or 0)
    if last.err then
      return { 'unshadowed', last.err }
    elseif score <= now or isInLock(lock, stem, holder) then
      return nil
    elseif mayBeEvicted(setting, score) or not removeShadow(setting, lock, holder) then
      return { 'evicted', holder, math.ceil((score - now) / 1000) }
    end
  end
end

function isShadowed(lock, owner)
  return hasShadow(setting, lock, owner)
end

-- updateShadow applies the result of an acquire or a release, and returns it. ms is the TTL of an
-- acquire, or the minimum hold of a release.
function updateShadow(lock, owner, releases, ms, result)
  if releases and ms > 0 then
    --include inline/clock
    try('ZREMRANGEBYSCORE', index, '1', '0') -- has no effect, but lets a full server accept ZADD
    extendShadow(setting, lock, owner, now, ms)
    -- The index has the end of the TTL, which may be hours later.
    try('ZADD', index, 'XX', shadowScore(setting, now, ms), shadowKey(setting, lock))
  elseif releases then
    local key = shadowKey(setting, lock)
    if removeShadow(setting, lock, owner) and try('PTTL', key) == -2 then
      try('ZREM', index, key)
    end
  elseif type(result) == 'number' or result[1] == 'ok' then
    local key = shadowKey(setting, lock)
    local score = shadowScore(setting, now, type(result) == 'number' and ms or result[3])
    local added = try('ZADD', key, score, owner)
    if type(added) == 'table' then
      return { 'unshadowed', added.err }
    end
    try('ZADD', index, score, key)
  end
  return result
end
