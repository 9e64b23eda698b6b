-- Reads the token mark, once per call of batch.lua, and sets base to the lowest token that
-- the call may grant. A mark that cannot be read or is corrupt is not used.
if not base then
  mark = markKey and tonumber(try('GET', markKey) or 0)
  mark = mark and mark >= 0 and mark < 9e15 and mark % 1 == 0 and mark
  base = mark and mark >= clockToken and mark + 1 or clockToken
end
