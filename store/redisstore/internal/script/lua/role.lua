-- Checks that the server is a master. It never writes.
--
-- KEYS   1  any key
-- Reply  0, or a READONLY error

return replicaError(KEYS[1]) or 0
