-- Refuses a command that may use any key but KEYS[1]. This text precedes the guard, unless
-- the command is in plain.txt. ARGV has the command, its further arguments, and three values
-- for the guard.
local command, key = string.upper(ARGV[1]), KEYS[1]
local args = { unpack(ARGV, 2, #ARGV - 3) }

local function isOneOf(names)
  return string.find(' ' .. names .. ' ', ' ' .. command .. ' ', 1, true)
end

local function allAreKey(list, first, last, step)
  for i = first, math.min(last, #list), step or 1 do
    if list[i] ~= key then
      return false
    end
  end
  return true
end

-- In a pattern of SORT, only "*" selects other keys.
local function optionsKeepToKey(first)
  local i = first
  while i < #args do
    local option, value = string.upper(args[i]), args[i + 1]
    local stores = option == 'STORE' or option == 'STOREDIST'
    local looksUp = option == 'BY' or option == 'GET'
    if stores and value ~= key then
      return false
    elseif looksUp and string.find(value, '*', 1, true) then
      return false
    end
    i = i + ((stores or looksUp) and 2 or 1)
  end
  return true
end

-- keepsToKey returns nil for an unknown command. Asking the server about the others would need
-- a permission, and it does not report patterns, other databases or some keys of modules.
local function keepsToKey()
  if isOneOf('DEL EXISTS MGET PFCOUNT PFMERGE TOUCH UNLINK')
    or isOneOf('SDIFF SDIFFSTORE SINTER SINTERSTORE SUNION SUNIONSTORE') then
    return allAreKey(args, 1, #args)
  elseif isOneOf('BLMOVE BRPOPLPUSH GEOSEARCHSTORE LCS LMOVE RENAME RENAMENX RPOPLPUSH SMOVE')
    or isOneOf('ZRANGESTORE TS.CREATERULE TS.DELETERULE') then
    return allAreKey(args, 1, 1)
  elseif isOneOf('BLPOP BRPOP BZPOPMAX BZPOPMIN JSON.MGET') then
    return allAreKey(args, 1, #args - 1)
  elseif isOneOf('MSET MSETNX') then
    return allAreKey(args, 2, #args, 2)
  elseif isOneOf('JSON.MSET TS.MADD') then
    return allAreKey(args, 3, #args, 3)
  elseif isOneOf('ZDIFFSTORE ZINTERSTORE ZUNIONSTORE CMS.MERGE TDIGEST.MERGE') then
    return allAreKey(args, 2, 1 + (tonumber(args[1] or '') or #args))
  elseif isOneOf('SORT SORT_RO') then
    return optionsKeepToKey(1)
  elseif isOneOf('GEORADIUS GEORADIUSBYMEMBER') then
    return optionsKeepToKey(4)
  elseif isOneOf('CLUSTERSCAN COPY MIGRATE MOVE') or string.sub(command, 1, 3) == 'FT.' then
    return false
  end
end

local function refuse(cause, remedy)
  return redis.error_reply('HFKEYS ' .. cause .. '; ' .. remedy)
end

local keeps = keepsToKey()
if keeps == nil then
  local keys = redis.pcall('COMMAND', 'GETKEYS', command, key, unpack(args)) or {}
  if not keys[1] then
    return refuse('Redis does not name the keys of ' .. command .. ' (' .. (keys.err or 'it has none') .. ')',
      'use a command whose first argument is its only key, and if this is one, allow +command|getkeys')
  end
  keeps = allAreKey(keys, 1, #keys)
end
if not keeps then
  return refuse(command .. ' would use a key that is not fenced', 'fence a command for each key')
end
