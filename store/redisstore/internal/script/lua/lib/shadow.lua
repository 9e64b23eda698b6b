-- A server with a volatile- policy evicts only keys that have a TTL, as all keys of a lock do. There,
-- each lock has a shadow: a sorted set without a TTL, with a member for the owner ID of each hold.
-- A hold that is in the shadow but not in the lock has been evicted, and its holder may be at work.
--
-- A score is the hold's expiry in server ms, followed by three digits that identify the server's run.
-- A setting is those digits, followed by the prefix of all keys.

local function shadowKey(setting, lock)
  if string.find(lock, '{', 1, true) then
    return lock .. ':hf:tagged:shadow'
  end
  return string.sub(setting, 4) .. '{' .. lock .. '}:hf:shadow'
end

-- shadowScore returns the score of a hold that expires ttl ms after now, which is in µs.
local function shadowScore(setting, now, ttl)
  return string.format('%.0f', (now - now % 1000) / 1000 + ttl) .. string.sub(setting, 1, 3)
end

-- extendShadow sets the expiry of a hold that has a shadow. If the setting is followed by a newline and the
-- index of lib/eviction.lua, it also adds one that is missing. The setting may be nil.
local function extendShadow(setting, lock, owner, now, ttl)
  if not setting or ttl <= 0 then
    return
  end
  local own, index = string.match(setting, '^([^\n]*)\n?(.*)')
  local key, score = shadowKey(own, lock), shadowScore(own, now, ttl)
  redis.pcall('ZADD', key, index == '' and 'XX' or 'CH', score, owner)
  if index ~= '' then
    redis.pcall('ZADD', index, score, key)
  end
end

-- missingResult returns the result of a renewal that has not found its hold. The setting is as above.
local function missingResult(setting, lock, owner)
  local score = setting and redis.pcall('ZADD', shadowKey(string.match(setting, '^[^\n]*'), lock), 'XX', 'INCR', '0', owner)
  return (type(score) == 'string' or type(score) == 'table' and string.find(score.err, 'OOM')) and -4 or -2
end

-- hasShadow reports whether a hold is in the shadow. The ACL need not allow ZSCORE.
local function hasShadow(setting, lock, owner)
  local key = setting ~= '' and shadowKey(setting, lock)
  return key and redis.pcall('ZREMRANGEBYSCORE', key, '1', '0') -- has no effect, but lets a full server accept ZADD
    and type(redis.pcall('ZADD', key, 'XX', 'INCR', '0', owner)) == 'string'
end

-- removeShadow takes a hold out of the shadow, and reports whether it was there.
local function removeShadow(setting, lock, owner)
  local key = setting ~= '' and shadowKey(setting, lock)
  local removed = key and redis.pcall('ZREM', key, owner)
  if type(removed) == 'table' then -- the user may lack ZREM
    redis.pcall('ZREMRANGEBYSCORE', key, '1', '0') -- has no effect, but lets a full server accept ZADD
    redis.pcall('ZADD', key, 'XX', '0', owner)
    removed = redis.pcall('ZREMRANGEBYSCORE', key, '0', '0')
  end
  return removed == 1
end

-- mayBeEvicted reports whether an eviction can explain that a hold with this score is missing.
-- Otherwise a client that knows no shadows has ended it.
local function mayBeEvicted(setting, score)
  local stats = score % 1000 == tonumber(string.sub(setting, 1, 3)) and redis.pcall('INFO', 'stats')
  return type(stats) ~= 'string' or not string.find(stats, '\nevicted_keys:0\r', 1, true)
end

-- shadowedHolds returns the remaining ms of each hold that an eviction may have left in the shadow, by owner ID.
local function shadowedHolds(setting, lock, now)
  local holds, members = {}, setting ~= '' and redis.pcall('ZRANGE', shadowKey(setting, lock), '0', '-1', 'WITHSCORES') or {}
  local evicts = members[1] and mayBeEvicted(setting, members[2] + 0)
  for i = 1, evicts and #members or 0, 2 do
    holds[members[i]] = members[i + 1] - now > 0 and math.ceil((members[i + 1] - now) / 1000) or nil
  end
  return holds
end
