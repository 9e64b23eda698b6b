-- Writes or deletes the note of an owner that waits without a ticket. Only inspection reads it.
--
-- KEYS   1  the lock's notes
-- ARGV   1  "OWNER SINCE", where SINCE is the start of the wait in server ms
--        2  TTL in ms, or 0 to delete the note
--        3  the client's estimate of the server time in µs
-- Reply  1
--
-- A write that arrives after the deletion leaves a note until its TTL ends.

if ARGV[2] == '0' then
  redis.call('ZREM', KEYS[1], ARGV[1])
else
  addToIndex(KEYS[1], ARGV[1], ARGV[2], ARGV[3])
end
return 1
