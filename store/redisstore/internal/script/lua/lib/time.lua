-- serverTime returns the time in µs as a number and as a string, because formatting
-- such a large number is as slow as a command. If scripts may not call TIME, it returns
-- the client's estimate. Delayed requests cannot be detected in that case.
local function serverTime(estimate)
  local t = redis.pcall('TIME')
  if t.err then
    return tonumber(estimate), estimate
  end
  return t[1] * 1000000 + t[2], t[1] .. string.sub('00000' .. t[2], -6)
end
