-- KEYS: lock. ARGV: owner, channel. Reply: 1, or 0 if the lock is not this owner's.
if redis.call('GET', KEYS[1]) ~= ARGV[1] then
  return 0
end
redis.call('DEL', KEYS[1])
redis.call('PUBLISH', ARGV[2], KEYS[1])
return 1
