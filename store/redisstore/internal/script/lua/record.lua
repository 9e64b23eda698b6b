-- Writes a client's registry record and removes expired clients from the index.
--
-- KEYS   1  record
--        2  index of client IDs
-- ARGV   1  client ID
--        2  record
--        3  TTL in ms
--        4  the client's estimate of the server time in µs
-- Reply  1
--
-- A repeated request writes the same record.

redis.call('SET', KEYS[1], ARGV[2], 'PX', ARGV[3])
addToIndex(KEYS[2] or ARGV[#ARGV], ARGV[1], ARGV[3], ARGV[4])
return 1
