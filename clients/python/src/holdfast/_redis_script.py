"""The scripts of Go's package redisfence. A test compares them with that package's files."""

_COMMAND = """\
-- Runs command ARGV[1] on KEYS[1] with the remaining arguments.
return redis.pcall(ARGV[1], KEYS[1], unpack(ARGV, 2))
"""

_GUARD = """\
-- Checks a token and calls run, the user's script, which is defined before this text.
-- KEYS: the user's keys, then the token hash of each.
-- ARGV: the user's arguments, then the lock name, the token, and 'w' or 'r'.
--
-- In a token hash, field w:NAME is the greatest token of a writer of lock NAME, and r:NAME
-- that of a reader.
local form = table.remove(ARGV)
local token = table.remove(ARGV)
local name = table.remove(ARGV)
local hashes = {}
for i = 1, #KEYS / 2 do
  hashes[i] = table.remove(KEYS)
end

-- Tokens are compared as text, because Lua's numbers are exact only up to 2^53.
local function below(seen)
  return seen and (#token < #seen or (#token == #seen and token < seen))
end

local raised = {}
for _, hash in ipairs(hashes) do
  local written, read = unpack(redis.call('HMGET', hash, 'w:' .. name, 'r:' .. name))
  if below(written) then
    return redis.error_reply('HFSTALE ' .. written)
  elseif not below(read) then
    table.insert(raised, hash)
  elseif form == 'w' then
    return redis.error_reply('HFSTALE ' .. read)
  end
end
for _, hash in ipairs(raised) do
  redis.call('HSET', hash, form .. ':' .. name, token)
end
return run()
"""

_KEYS = """\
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
"""

_PLAIN = b"""\
APPEND ARCOUNT ARDEL ARDELRANGE ARGET ARGETRANGE ARGREP ARINFO ARINSERT ARLASTITEMS ARLEN ARMGET
ARMSET ARNEXT AROP ARRING ARSCAN ARSEEK ARSET BITCOUNT BITFIELD BITFIELD_RO BITPOS DECR DECRBY DELEX
DELIFEQ DIGEST DUMP EXPIRE EXPIREAT EXPIRETIME GEOADD GEODIST GEOHASH GEOPOS GEORADIUSBYMEMBER_RO
GEORADIUS_RO GEOSEARCH GET GETBIT GETDEL GETEX GETRANGE GETSET HDEL HEXISTS HEXPIRE HEXPIREAT
HEXPIRETIME HGET HGETALL HGETDEL HGETEX HINCRBY HINCRBYFLOAT HKEYS HLEN HMGET HMSET HPERSIST
HPEXPIRE HPEXPIREAT HPEXPIRETIME HPTTL HRANDFIELD HSCAN HSET HSETEX HSETNX HSTRLEN HTTL HVALS INCR
INCRBY INCRBYFLOAT INCREX LINDEX LINSERT LLEN LPOP LPOS LPUSH LPUSHX LRANGE LREM LSET LTRIM PERSIST
PEXPIRE PEXPIREAT PEXPIRETIME PFADD PSETEX PTTL PUBLISH RESTORE RESTORE-ASKING RPOP RPUSH RPUSHX
SADD SCARD SET SETBIT SETEX SETNX SETRANGE SISMEMBER SMEMBERS SMISMEMBER SPOP SPUBLISH SRANDMEMBER
SREM SSCAN STRLEN SUBSTR TTL TYPE VADD VCARD VDIM VEMB VGETATTR VINFO VISMEMBER VLINKS VRANDMEMBER
VRANGE VREM VSETATTR VSIM XACK XACKDEL XADD XAUTOCLAIM XCFGSET XCLAIM XDEL XDELEX XIDMPRECORD XLEN
XNACK XPENDING XRANGE XREVRANGE XSETID XTRIM ZADD ZCARD ZCOUNT ZINCRBY ZLEXCOUNT ZMSCORE ZPOPMAX
ZPOPMIN ZRANDMEMBER ZRANGE ZRANGEBYLEX ZRANGEBYSCORE ZRANK ZREM ZREMRANGEBYLEX ZREMRANGEBYRANK
ZREMRANGEBYSCORE ZREVRANGE ZREVRANGEBYLEX ZREVRANGEBYSCORE ZREVRANK ZSCAN ZSCORE

BF.ADD BF.CARD BF.EXISTS BF.INFO BF.INSERT BF.LOAD BF.LOADCHUNK BF.MADD BF.MEXISTS BF.RESERVE
BF.SCANDUMP CF.ADD CF.ADDNX CF.COUNT CF.DEL CF.EXISTS CF.INFO CF.INSERT CF.INSERTNX CF.LOADCHUNK
CF.MEXISTS CF.RESERVE CF.SCANDUMP CMS.INCRBY CMS.INFO CMS.INITBYDIM CMS.INITBYPROB CMS.QUERY
FT.SUGADD FT.SUGDEL FT.SUGGET FT.SUGLEN JSON.ARRAPPEND JSON.ARRINDEX JSON.ARRINSERT JSON.ARRLEN
JSON.ARRPOP JSON.ARRTRIM JSON.CLEAR JSON.DEL JSON.FORGET JSON.GET JSON.MERGE JSON.NUMINCRBY
JSON.NUMMULTBY JSON.NUMPOWBY JSON.OBJKEYS JSON.OBJLEN JSON.RESP JSON.SET JSON.STRAPPEND JSON.STRLEN
JSON.TOGGLE JSON.TYPE TDIGEST.ADD TDIGEST.BYRANK TDIGEST.BYREVRANK TDIGEST.CDF TDIGEST.CREATE
TDIGEST.INFO TDIGEST.MAX TDIGEST.MIN TDIGEST.QUANTILE TDIGEST.RANK TDIGEST.RESET TDIGEST.REVRANK
TDIGEST.TRIMMED_MEAN TOPK.ADD TOPK.COUNT TOPK.INCRBY TOPK.INFO TOPK.LIST TOPK.QUERY TOPK.RESERVE
TS.ADD TS.ALTER TS.CREATE TS.DECRBY TS.DEL TS.GET TS.INCRBY TS.INFO TS.RANGE TS.READ TS.REVRANGE
"""

PLAIN_COMMANDS = frozenset(_PLAIN.split())  # These can use no key but their first argument.
PLAIN_SCRIPT = f"local function run() {_COMMAND}\nend\n{_GUARD}"
CHECKED_SCRIPT = _KEYS + PLAIN_SCRIPT
