-- Stamps tell a latch that has opened from one that was lost; see driver.Latch. They have a key
-- of their own, because Redisson leaves no lasting sign of an opening.
--
-- The value is a state and the stamps, newest first. The state is the round of the newest
-- stamp, or "open" once that round has ended.

local stampsKey, stampsTTL = KEYS[4], 3600000
local stampBytes, maxStamps = 17, 16 -- as driver.LatchStamps
local state, stamps = string.match(redis.call('GET', stampsKey) or '', '^(%S+)( [%d ]+)$')
local kept = 0
stamps = stamps or ''

-- mayEvict is the opposite of serverinfo.NoEviction.
local function mayEvict()
  local info = redis.pcall('INFO', 'memory')
  return type(info) ~= 'string'
    or not (string.find(info, '\nmaxmemory_policy:noeviction', 1, true) or string.find(info, '\nmaxmemory:0\r', 1, true))
end

-- saveStamps sets no TTL where that would allow an eviction. The caller then runs retain.lua.
local function saveStamps(newState, newStamps)
  redis.call('PEXPIRE', stampsKey, stampsTTL) -- a full server then accepts the SET
  if mayEvict() then
    redis.call('SET', stampsKey, newState .. newStamps)
    kept = 1
  else
    redis.call('SET', stampsKey, newState .. newStamps, 'PX', stampsTTL)
  end
  state, stamps = newState, newStamps
end

-- withRound returns the stamps, including that of the current round. A stamp derives from its
-- round, so it comes back if the server has lost the stamp but not the round.
local function withRound()
  if state == round then
    return stamps
  end
  local newest = tonumber(string.sub(stamps, 2, stampBytes)) or 0
  local stamp = newest + 1 + (tonumber(string.match(round, '%d?%d?%d?%d?%d?%d$')) or 0)
  return string.format(' %016.0f', stamp) .. string.sub(stamps, 1, (maxStamps - 1) * stampBytes)
end

-- stampRound stamps a closed latch, and keeps its stamps from expiring.
local function stampRound()
  local ttl = redis.call('PTTL', stampsKey)
  if state ~= round or ttl >= 0 and (ttl < stampsTTL / 2 or mayEvict()) then
    saveStamps(round, withRound())
  end
end

-- endRound records that the latch is open.
local function endRound()
  if round ~= '0' or count > 0 then
    saveStamps('open', withRound())
    redis.call('PEXPIRE', roundKey, '0') -- the user may lack DEL
    round, ended = '0', round
  elseif state and state ~= 'open' then
    saveStamps('open', stamps)
  end
end
