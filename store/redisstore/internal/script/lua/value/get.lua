-- Reads a value; see read.lua.
--
-- KEYS   1  value
-- ARGV   1  unused

if shadow and stored and stored ~= copy[1] then -- it is from a client that knows no shadows
  copyValue(stored, left)
end
return replicaError(key) or { 'ok', stored or '', left }
