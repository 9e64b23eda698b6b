-- Reads a latch; see read.lua.
--
-- ARGV   1  unused
-- Reply  "ok" has a further field, which is 1 if the latch is open and has the mark

local err = replicaError(latch)
if err then
  return err
elseif count == 0 then
  pcall(endRound) -- the server may refuse writes
end
return { 'ok', count, round, ended, count == 0 and redis.call('GET', KEYS[3]) and 1 or 0 }
