-- Schedules the end of a quorum node's quarantine, or ends it.
--
-- KEYS   1  node record
-- ARGV   1  run ID that the request applies to
--        2  "due" or "admit"
--        3  for "due", the end time in µs; for "admit", the node's token floor
-- Reply  1, or the value of a corrupt record
--
-- A repeated or delayed request writes nothing: the end is already scheduled, the node
-- already votes, or the run ID has changed.

local votingRun, floor, mark, quarantinedRun, due = readNodeRecord(KEYS[1])
if not votingRun then
  return floor
end
local run, value = ARGV[1], tonumber(ARGV[3])
if run ~= currentRun() or run == votingRun then
  return 1
end
if ARGV[2] == 'admit' and isUnused(votingRun, floor, mark) then
  mark = math.max(tonumber(mark), value)
  writeNodeRecord(KEYS[1], run, mark + 1, mark, '-', 0)
elseif ARGV[2] == 'admit' then
  writeNodeRecord(KEYS[1], run, math.max(tonumber(floor), value), math.max(tonumber(mark), value), '-', 0)
elseif quarantinedRun ~= run then
  writeNodeRecord(KEYS[1], votingRun, floor, mark, run, value)
end
return 1
