-- Returns the epoch of a replicated server. The epoch increases with each failover, and
-- each epoch adds one hour to the tokens. A new master's tokens therefore exceed those that
-- were never replicated to it, provided that the clocks differ by less than an hour.
--
-- KEYS   1  epoch record, "EPOCH REPLICATION_ID"
-- ARGV   1  replication ID, which changes whenever a server becomes master
--        2  days since 2026-01-01
--        3  "promoted" if the server was promoted from a replica, otherwise ""
-- Reply  the epoch
--
-- A repeated request finds its ID and writes nothing. A lost record restarts from the day
-- count, which is not lower than before unless there were more failovers than days.

local record = redis.pcall('GET', KEYS[1])
local epoch, id = string.match(type(record) == 'string' and record or '', '^(%d+) (%S+)$')
if id == ARGV[1] then
  return tonumber(epoch)
end
local days = tonumber(ARGV[2])
if epoch or ARGV[3] == 'promoted' then
  -- Add two, because the old master's clock may already have reached the next day.
  epoch = math.max(tonumber(epoch or 0) + 1, days + 2)
else
  epoch = days
end
-- A full server accepts SET only after another write. Without an epoch, no acquire could sweep its shadows.
redis.pcall('PEXPIRE', KEYS[1], '3000000000000')
redis.call('SET', KEYS[1], string.format('%.0f', epoch) .. ' ' .. ARGV[1])
return epoch
