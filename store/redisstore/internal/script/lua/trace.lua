-- Leaves the trace of an exclusive hold that has been released, if the server has lost data of its
-- lock; see lib/trace.lua.
--
-- KEYS   1  token counter
--        2  trace
--        3  optionally, the trace of its owner, for a hold that may have expired or been adopted. The
--           release then speaks only to the waiters that can rule out a successor.
-- ARGV   1  token of the hold
--        2  for how long a waiter may need the trace, in ms
--
-- A trace only grows, so a repeated or delayed request is harmless.

local token, latest = ARGV[1] + 0, tonumber(redis.pcall('GET', KEYS[1]) or '') or 0
if raiseTrace(KEYS[2], KEYS[3] and 0 or token, latest < token and ARGV[2] + 0) and KEYS[3] then
  raiseTrace(KEYS[3], token, redis.call('PTTL', KEYS[2]))
end
return 0
