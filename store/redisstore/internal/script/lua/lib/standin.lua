-- The body of standIn in operation.lua. A stand-in keeps a lock for a holder that is still at work
-- after the server has lost its hold. It is an ordinary hold with another owner ID, which passes the
-- queue. op.floor is the token of the lost hold, and op.lost is its owner ID.
--
-- A snapshot may have brought back holds that had ended. They must not keep the stand-in out, because
-- they would expire under the real holder. So it joins those of its own kind, some of
-- which may be live, and replaces the others or makes them last.

local lock = op.lock
if clock() > deadline then
  return { 'late' }
elseif redis.call('PTTL', string.sub(op.queue, 1, -6) .. 'removed:' .. op.lost) ~= -2 then -- see revoke.lua
  return { 'gone' }
end

local current, content, holder = readLock(lock, op.queue)
local joins = op.code and content == 'permit' or op.kind and holder
local isLock = (current or holder or content == 'permit') and redis.call('PTTL', lock) >= 0
if isLock and not joins and current ~= op.owner and (readCounter(op.counter) or 0) <= op.floor then
  -- Another library may have taken the lock since the loss, without a token.
  local own = content == 'permit' or string.find(content or '', '^own%-') or string.find(current or '', '%-%x+:%d%d%d%d%d%d%d%d%d%d')
  if own and not plusOne then
    redis.call('PEXPIRE', lock, '0')
    if semaphores then
      semaphores[lock] = nil
    end
  else
    extendTTL(lock, op.ttl)
  end
end

-- A reader or a permit says nothing about the other holders, so its stand-in must not hide the loss from
-- waiters. It keeps the lost token, and leaves a counter that is below theirs; see inline/erased.lua.
if (op.code or op.kind == 'read') and not plusOne then
  op.token = op.floor
  redis.call('SET', op.counter, '0', 'PX', op.ttl, 'NX')
end
op.ticket, op.queued = '', false
return run(op, deadline)
