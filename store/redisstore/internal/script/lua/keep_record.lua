-- Raises the TTL of a registry record, if it exists; see record.lua.
--
-- KEYS   1  record
--        2  index
-- ARGV   1  the record's ID
--        2  TTL in ms
--        3  the client's estimate of the server time in µs
-- Reply  1

local remaining = redis.call('PTTL', KEYS[1])
if remaining >= 0 and remaining < tonumber(ARGV[2]) then
  redis.call('PEXPIRE', KEYS[1], ARGV[2])
  addToIndex(KEYS[2], ARGV[1], ARGV[2], ARGV[3])
end
return 1
