-- Reads the voting state of a quorum node. It writes nothing.
--
-- KEYS   1  node record
-- ARGV   1  the client's estimate of the server time in µs
-- Reply  {time, INFO, RUN, MARK, QUARANTINED_RUN, DUE}; see lib/node.lua
--        {time, INFO, value of a corrupt record}

local now = serverTime(ARGV[1])
local run, floor, mark, quarantinedRun, due = readNodeRecord(KEYS[1])
if not run then
  return { now, redis.call('INFO'), floor }
end
return { now, redis.call('INFO'), run, tonumber(mark), quarantinedRun, tonumber(due) }
