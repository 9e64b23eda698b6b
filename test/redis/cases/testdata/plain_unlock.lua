-- Releases a lock using the recipe from the Redis documentation.
-- KEYS: lock. ARGV: owner ID.
-- Returns 1 if the owner held the lock, otherwise 0.
if redis.call('GET', KEYS[1]) == ARGV[1] then
  return redis.call('DEL', KEYS[1])
end
return 0
