-- Deletes a client's claim on a quorum node; see propose.lua.
--
-- KEYS   1  claim
-- ARGV   1  its rank
--        2  client ID
-- Reply  1 if the claim was deleted, otherwise 0
--
-- A repeated or delayed request is harmless, because the client's later waits have higher ranks.

local rank, client = string.match(redis.call('GET', KEYS[1]) or '', '^(%d+) %d+ ([^:]*):')
return rank == ARGV[1] and client == ARGV[2] and redis.call('PEXPIRE', KEYS[1], 0) or 0
