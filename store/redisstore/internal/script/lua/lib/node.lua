-- The node record is the voting state of a quorum node, a string without a TTL:
--
--   1 RUN FLOOR MARK QUARANTINED_RUN DUE
--
-- 1 is the format version, and "-" means no run ID. The node votes while its run ID is RUN,
-- and only for tokens above FLOOR. It has granted no token above MARK. While its run ID is
-- QUARANTINED_RUN, it is in quarantine until DUE, in µs on the other nodes' clocks.
--
-- While the node votes, every counter above FLOOR exists until at least DUE on its own
-- clock. After that, a lock without a counter may have had any token up to MARK.
--
-- From its admission until its first grant, a node has a FLOOR of MARK + 1.

-- readNodeRecord returns the fields as strings, or nil and the value of a corrupt
-- record. Convert the fields before comparing them with numbers, as some servers
-- require.
local function readNodeRecord(key)
  local text = redis.call('GET', key) or '1 - 0 0 - 0'
  local run, floor, mark, quarantinedRun, due = string.match(text, '^1 (%S+) (%d+) (%d+) (%S+) (%d+)$')
  if not run then
    return nil, string.sub(text, 1, 64)
  end
  return run, floor, mark, quarantinedRun, due
end

-- isUnused reports whether a node record shows no grant.
local function isUnused(run, floor, mark)
  return run == '-' or tonumber(floor) > tonumber(mark)
end

local function writeNodeRecord(key, run, floor, mark, quarantinedRun, due)
  redis.call('SET', key, string.format('1 %s %.0f %.0f %s %.0f', run, floor, mark, quarantinedRun, due))
end

-- currentRun returns the server's run ID. The result also changes if the server has
-- been a replica, because the data that it copied may lack its latest votes.
local function currentRun()
  local run = string.match(redis.call('INFO', 'server'), 'run_id:(%x+)')
  local previousID = string.match(redis.call('INFO', 'replication'), 'master_replid2:(%x+)')
  if run and previousID and string.find(previousID, '[^0]') then
    return run .. '-' .. previousID
  end
  return run
end
