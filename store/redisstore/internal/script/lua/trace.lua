-- Leaves the trace of an exclusive hold that has been released, if the server has lost data of its
-- lock; see lib/trace.lua.
--
-- KEYS   1  token counter
--        2  trace
-- ARGV   1  token of the hold
--        2  for how long a waiter may need the trace, in ms
--
-- A trace only grows, so a repeated or delayed request is harmless.

local token, latest = ARGV[1] + 0, tonumber(redis.pcall('GET', KEYS[1]) or '') or 0
raiseTrace(KEYS[2], token, latest < token and ARGV[2] + 0)
return 0
