-- Describes the connections of the server that has a key.
--
-- KEYS   1  any key
-- Reply  INFO clients, or "" if scripts may not call INFO

local text = redis.pcall('INFO', 'clients')
return type(text) == 'string' and text or ''
