-- Defines clock, as in lib/grant.lua, for the scripts other than batch.lua.

local now = serverTime(ARGV[1])

local function clock()
  return now
end
