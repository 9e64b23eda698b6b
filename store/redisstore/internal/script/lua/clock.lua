-- Reads the clock of the server that has a key.
--
-- KEYS   1  any key
-- Reply  the time in µs, or "" if scripts may not call TIME

local _, now = serverTime('')
return now
