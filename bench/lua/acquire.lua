-- KEYS: lock. ARGV: owner, ttl in ms. Reply: OK, or nil if the lock is held.
return redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2])
