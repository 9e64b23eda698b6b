-- Reads a value; see read.lua.
--
-- KEYS   1  value
-- ARGV   1  unused

if shadow and stored then
  local member, rest = copyOf(stored, left)
  if member ~= copy[1] then -- the writer knew no shadows, or the copy is no longer needed
    setCopy(member, rest)
  end
end
return replicaError(key) or { 'ok', stored or '', left }
