-- Adds a member to the index of values or of latches.
--
-- KEYS   1  index
-- ARGV   1  member
--        2  TTL in ms
--        3  the client's estimate of the server time in µs
-- Reply  1

addToIndex(KEYS[1], ARGV[1], ARGV[2], ARGV[3])
return 1
