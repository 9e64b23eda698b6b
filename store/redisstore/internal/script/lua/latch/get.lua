-- Reads a latch; see read.lua.
--
-- ARGV   1  unused

local err = replicaError(latch)
if err then
  return err
elseif count == 0 then
  pcall(endRound) -- the server may refuse writes
end
return { 'ok', count, round, ended }
