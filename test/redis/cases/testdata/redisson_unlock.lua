-- Releases a lock once, as Redisson does. The last release notifies waiters.
-- KEYS: lock, channel. ARGV: owner ID, TTL in ms.
-- Returns 1 if the lock is now free, 0 if the owner still holds it, and nil if
-- the owner did not hold it.
if redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0 then
  return nil
end
if redis.call('HINCRBY', KEYS[1], ARGV[1], -1) > 0 then
  redis.call('PEXPIRE', KEYS[1], ARGV[2])
  return 0
end
redis.call('DEL', KEYS[1])
redis.call('PUBLISH', KEYS[2], '0')
return 1
