-- Enters a lock as Redisson does, once more if it is ours.
-- KEYS 1 lock  ARGV 1 TTL in ms  2 owner
-- Reply nothing, or what is left of another's hold in ms
if redis.call('EXISTS', KEYS[1]) == 1 and redis.call('HEXISTS', KEYS[1], ARGV[2]) == 0 then
  return redis.call('PTTL', KEYS[1])
end
redis.call('HINCRBY', KEYS[1], ARGV[2], 1)
redis.call('PEXPIRE', KEYS[1], ARGV[1])
return nil
