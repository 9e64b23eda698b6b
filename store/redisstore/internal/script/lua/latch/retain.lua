-- Lists a key of stamps that has no TTL, and unlists a few that have not been written for an hour.
--
-- KEYS   1  the sorted set of such keys, by the time of their last write in ms
-- ARGV   1  the key to list
--        2  the client's estimate of the server time in µs
-- Reply  the unlisted keys, to which the caller must give a TTL

local now = math.floor(serverTime(ARGV[2]) / 1000)
redis.call('ZREM', KEYS[1], ARGV[1]) -- a full server then accepts the ZADD
local oldest, unlisted = redis.call('ZRANGE', KEYS[1], '0', '3', 'WITHSCORES'), {}
for i = 1, #oldest, 2 do
  if tonumber(oldest[i + 1]) < now - 3600000 then
    redis.call('ZREM', KEYS[1], oldest[i])
    unlisted[#unlisted + 1] = oldest[i]
  end
end
redis.call('ZADD', KEYS[1], string.format('%.0f', now), ARGV[1])
return unlisted
