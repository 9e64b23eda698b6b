-- addToIndex lists a member for ttl ms and removes the expired ones. An index is a sorted set
-- that is scored by expiry in server ms, and that expires with its last member.
local function addToIndex(index, member, ttl, estimate)
  local now = math.floor(serverTime(estimate) / 1000)
  redis.call('ZREMRANGEBYSCORE', index, '-inf', '(' .. string.format('%.0f', now))
  redis.call('ZADD', index, string.format('%.0f', now + ttl), member)
  if redis.call('PTTL', index) < tonumber(ttl) then
    redis.call('PEXPIRE', index, ttl)
  end
end
