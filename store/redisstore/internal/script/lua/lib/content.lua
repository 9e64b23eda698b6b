-- contentType returns the content code of a key whose type is not that of the layout: "permit"
-- for a semaphore (see sem/holds.lua), and otherwise the result of TYPE.
local function contentType(key)
  local kind = redis.call('TYPE', key).ok
  local header = kind == 'zset' and redis.pcall('ZRANGE', key, '0', '0')[1]
  return header and string.find(header, '^semaphore:%d+$') and redis.call('PTTL', key) >= 0 and 'permit' or kind
end
