-- Reads a latch; see read.lua.
--
-- ARGV   1  "wait" for a waiter. Other readers leave a closed latch alone, which may be a counter.
-- Reply  "ok" has three further fields: 1 if the latch is open and has the mark, 1 if the newest
--        stamp is that of a closed latch, and the stamps

local err = replicaError(latch)
if err then
  return err
elseif count == 0 then
  pcall(endRound) -- the server may refuse writes
elseif ARGV[1] == 'wait' then
  pcall(stampRound)
end
local opened, stamped = count == 0 and redis.call('GET', KEYS[3]), count > 0 and state == round
return { 'ok', count, round, ended, kept, opened and 1 or 0, stamped and 1 or 0, stamps }
