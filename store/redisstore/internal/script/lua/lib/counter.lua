-- Lua numbers are exact only up to 2^53.
local tokenLimit = 9007199254739000

-- readCounter returns the latest token, or nil if the counter does not exist. For a
-- corrupt counter, it returns false and a description of the value.
local function readCounter(key)
  local last = redis.pcall('GET', key)
  if type(last) == 'table' then
    if string.sub(last.err, 1, 9) ~= 'WRONGTYPE' then
      -- Repeat the command to raise its error.
      redis.call('GET', key)
    end
    return false, 'a ' .. redis.call('TYPE', key).ok
  end
  if not last then
    return nil
  end
  local token = #last <= 16 and string.match(last, '^%d+$') and tonumber(last)
  if not token or token >= tokenLimit then
    return false, string.sub(last, 1, 64)
  end
  return token
end

-- formatToken formats a token without an exponent.
local function formatToken(token)
  return string.format('%.0f', token)
end

-- writeCounter stores a formatted token. The TTL is in ms, or "0" for none.
local function writeCounter(key, token, ttl)
  if ttl == '0' then
    redis.call('SET', key, token)
  else
    redis.call('SET', key, token, 'PX', ttl)
  end
end

-- A quorum node can get a hold back after its counter has passed the hold's token. "TOKEN OWNER"
-- then stands under this key, which expires with the counter.
local function repairKey(counter)
  return counter .. ':repair'
end

-- holdToken returns the token of a hold as text, or nil. The owner ID may have a prefix such as "revoked:".
local function holdToken(counter, owner)
  local repair = redis.pcall('GET', repairKey(counter))
  local token, repaired = string.match(type(repair) == 'string' and repair or '', '^(%d+) (.+)$')
  if not token or string.sub(owner, -#repaired) ~= repaired then
    token = redis.pcall('GET', counter)
  end
  return type(token) == 'string' and token or nil
end

-- extendTTL raises a hold's TTL to at least ttl and returns it. It never shortens a
-- hold.
local function extendTTL(lock, ttl)
  local remaining = redis.call('PTTL', lock)
  if remaining < ttl then
    redis.call('PEXPIRE', lock, ttl)
    remaining = ttl
  end
  return remaining
end

-- keepCounter makes a counter outlast a hold that ends in ttl ms. It never fails, because
-- the hold is valid without the counter.
local function keepCounter(key, ttl)
  local remaining = tonumber(redis.pcall('PTTL', key)) or -1
  if remaining >= 0 and remaining < ttl + 30000 then
    redis.pcall('PEXPIRE', key, ttl + 60000)
    redis.pcall('PEXPIRE', repairKey(key), ttl + 60000)
  end
end
