-- Reads the voting state of a quorum node. It writes nothing.
--
-- KEYS   1  node record
-- ARGV   1  the client's estimate of the server time in µs
-- Reply  {time, INFO, RUN, MARK, QUARANTINED_RUN, DUE, 1 if unused or 0}; see lib/node.lua
--        {time, INFO, value of a corrupt record}
--        {time, error} if scripts may not call INFO

local now = serverTime(ARGV[1])
local info = redis.pcall('INFO')
if type(info) == 'table' then
  return { now, info.err }
end
local run, floor, mark, quarantinedRun, due = readNodeRecord(KEYS[1])
if not run then
  return { now, info, floor }
end
return { now, info, run, tonumber(mark), quarantinedRun, tonumber(due), isUnused(run, floor, mark) and 1 or 0 }
