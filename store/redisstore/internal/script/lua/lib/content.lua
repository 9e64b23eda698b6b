-- isCount reports whether a string is a latch's count. Lua numbers have 15 exact digits.
local function isCount(text)
  return #text <= 15 and string.find(text, '^%d+$')
end

-- contentType returns the content code of a key whose type is not that of the layout: "permit"
-- for a semaphore (see sem/holds.lua), "latch" for a count without a TTL (see latch/read.lua),
-- and otherwise the result of TYPE.
local function contentType(key)
  local kind = redis.call('TYPE', key).ok
  if kind == 'string' then
    return redis.call('PTTL', key) == -1 and isCount(redis.call('GET', key)) and 'latch' or kind
  end
  local header = kind == 'zset' and redis.pcall('ZRANGE', key, '0', '0')[1]
  return header and string.find(header, '^semaphore:%d+$') and redis.call('PTTL', key) >= 0 and 'permit' or kind
end
