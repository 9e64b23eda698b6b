-- Writes a client's registry record and removes expired clients from the index.
--
-- KEYS   1  record
--        2  index, a sorted set of client IDs scored by expiry in server ms
-- ARGV   1  client ID
--        2  record
--        3  TTL in ms
--        4  the client's estimate of the server time in µs
-- Reply  1
--
-- A repeated request writes the same record.

local record, index = KEYS[1], KEYS[2] or ARGV[#ARGV]
local now = math.floor(serverTime(ARGV[4]) / 1000)
local ttl = tonumber(ARGV[3])
redis.call('SET', record, ARGV[2], 'PX', ttl)
redis.call('ZREMRANGEBYSCORE', index, '-inf', '(' .. string.format('%.0f', now))
redis.call('ZADD', index, string.format('%.0f', now + ttl), ARGV[1])
if redis.call('PTTL', index) < ttl then
  redis.call('PEXPIRE', index, ttl)
end
return 1
