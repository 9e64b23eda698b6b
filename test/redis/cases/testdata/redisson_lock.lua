-- Acquires a lock reentrantly, as Redisson does.
-- KEYS: lock. ARGV: TTL in ms, owner ID.
-- Returns nil on success, otherwise the current hold's remaining TTL in ms.
if redis.call('EXISTS', KEYS[1]) == 1 and redis.call('HEXISTS', KEYS[1], ARGV[2]) == 0 then
  return redis.call('PTTL', KEYS[1])
end
redis.call('HINCRBY', KEYS[1], ARGV[2], 1)
redis.call('PEXPIRE', KEYS[1], ARGV[1])
return nil
