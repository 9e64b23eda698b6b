-- The body of staysOut in operation.lua. loss describes the waiter; see inline/erased.lua.

checkRole(op.lock)
if keyCount == 1 then -- the slot is moving
  return true
end
local current, content = readLock(op.lock, op.queue)
local latest = tonumber(try('GET', op.counter) or '')

-- Other libraries leave no trace, but their holds can be seen. A restored hold is
-- no evidence. Where either token is 0, the lock has been free since the loss.
local exclusive = current or content == 'write' or content == 'own-write'
local later = exclusive and (loss.token == 0 or latest == 0 or (latest or 0) > loss.token)
local needed, trace = math.max(loss.token, 1), traceKey(op.queue)
if (raiseTrace(trace, later and needed or 0, loss.ms) or 0) >= needed or later or raiseTrace(trace .. ':' .. loss.holder, 0) then
  op.floor = math.max(op.floor, loss.token)
  return false
end

-- The usual case of a grant has no time to look for a trace, but it does look for a queue. So an expired
-- ticket sends the next grant to runOperation. That ticket would hide the loss from other waiters,
-- unless they find a counter that is below their tokens.
if not op.queued and not plusOne and loss.token > 0 then
  if current == nil then
    try('SET', op.counter, '0', 'PX', loss.ms, 'NX')
  end
  if try('ZADD', op.queue, '0', '0 0 1 0 nobody p-- 0 0', '1', 'nobody') == 2 then
    try('PEXPIRE', op.queue, loss.ms)
  end
end
return true
