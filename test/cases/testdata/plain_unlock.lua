-- Releases a lock as the Redis documentation says.
-- KEYS 1 lock  ARGV 1 owner
-- Reply 1 if it was ours, else 0
if redis.call('GET', KEYS[1]) == ARGV[1] then
  return redis.call('DEL', KEYS[1])
end
return 0
