-- A lock has a trace only after a loss of data. It is the highest token whose waiters need not stay
-- out, because an exclusive hold was granted after it, or was released with it or a later one.

local function traceKey(queue)
  return string.sub(queue, 1, -6) .. 'trace'
end

-- raiseTrace raises a trace to token and returns its value, or nil if there is none. With a time in ms,
-- it also creates the trace and keeps it for that long. It never fails.
local function raiseTrace(key, token, ms)
  if ms then
    redis.pcall('SET', key, '0', 'PX', ms, 'NX')
    keepCounter(key, ms)
  end
  local trace = tonumber(redis.pcall('GET', key) or '')
  if trace and trace < token then
    redis.pcall('SET', key, formatToken(token), 'XX', 'KEEPTTL')
  end
  return trace and math.max(trace, token)
end
