-- Deletes a client's registry record.
--
-- KEYS   1  record
--        2  index
-- ARGV   1  client ID
-- Reply  the number of index entries removed

redis.call('DEL', KEYS[1])
return redis.call('ZREM', KEYS[2], ARGV[1])
