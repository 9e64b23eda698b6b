-- Leaves a lock as Redisson does, and tells the waiters when that was the last
-- time.
-- KEYS 1 lock  2 channel  ARGV 1 owner  2 TTL in ms
-- Reply 1 if it is free now, 0 if it is still entered, nothing if it is not ours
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
