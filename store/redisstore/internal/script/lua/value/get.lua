-- Reads a value; see read.lua.
--
-- KEYS   1  value
-- ARGV   1  unused

return replicaError(key) or { 'ok', stored or '', redis.call('PTTL', key) }
