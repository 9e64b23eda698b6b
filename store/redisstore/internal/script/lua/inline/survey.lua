-- Reads the keys of a series of mutex operations with a few commands for all. It sets
--   seen      to an empty set, for the counters of the locks that the series then changes
--   noQueues  if none of the queues exists
--   noLocks   if none of the locks exists
--   counters  to the values of the counters, with false for one that is missing or no string
-- Whatever stays unset is read for each operation.
seen = {}
if existsAllowed == nil then
  -- The documented ACL lacks EXISTS, and only Redis 7 can tell without logging a refusal.
  existsAllowed = select(2, pcall(redis.acl_check_cmd, 'EXISTS', KEYS[k])) == true
  mgetAllowed = select(2, pcall(redis.acl_check_cmd, 'MGET', KEYS[k])) ~= false
end
noQueues = existsAllowed and try('EXISTS', unpack(KEYS, k + 2 * count, k + 3 * count - 1)) == 0
if not releases and not plusOne then
  noLocks = existsAllowed and try('EXISTS', unpack(KEYS, k, k + count - 1)) == 0
  counters = mgetAllowed and try('MGET', unpack(KEYS, k + count, k + 2 * count - 1))
end
