-- Runs acquires and releases in order. They come in series, whose operations differ only in
-- their locks and owners.
--
-- KEYS   For each series, its locks, then their token counters, then their queues. Then,
--        optionally, the token mark (see lib/grant.lua). A call of one operation may move the
--        queue, and then the counter, to the end of ARGV.
-- ARGV   1  the client's estimate of the server time in µs
--        2  "MIN OFFSET" of the epoch (see inline/clock.lua), "" if both are 0, or "?" if
--           they are unknown, in which case nothing is granted
--        3  publish mode
--        Then, optionally, "@", the key of the life's record, and the record with which the call
--        may grant, or "" if it may not; see life.lua. Stand-ins omit the record's END.
--        Then, if the server evicts, "#", the setting of lib/shadow.lua, and the index of shadows.
--        Then, for each series: "*" and its length, unless that is 1; the arguments of its
--        first operation; and for each further one the owner ID, with the channel if it is a
--        release. The arguments are, for an acquire:
--           number of tokens, owner ID, TTL in ms, deadline of the request in server µs,
--           floor that the tokens must exceed, ticket (see lib/queue.lua) or "", or "+" for a
--           refill, which only gives further tokens to the holder, or "^" and the owner ID of a lost
--           hold for its stand-in (see lib/standin.lua)
--        and for a release:
--           "r", or "t" to also shorten the counter's TTL; owner ID, remaining minimum
--           hold in ms or the negated head start (see lib/queue.lua), channel of the lock
--        An operation on a read-write lock has the lock's stem (see rw/holds.lua) in place of
--        its queue. Its first argument is "R" or "W" to acquire for reading or writing, "U"
--        to release, or "D" to downgrade, which has the arguments of a release. So does an operation
--        on a semaphore, with "PN/LIMIT" to acquire N permits and "V" to release them.
-- Reply  {time or 0, result of each series...}. That of a longer series is a table of its
--        operations' results, or one integer if they all have that result.
--        A table is slow to build, so a single release returns an
--        integer result by itself, and a single grant may return only the time if its last
--        token follows from that and the epoch.
--        The result of an acquire is
--           the last token, if the lock was granted for the requested TTL
--           {"ok", last token, PTTL} if the owner already holds the lock
--           {"busy", owner ID, PTTL}
--           {"other", content code, PTTL, owner of a read-write lock or semaphore}
--           {"limit", limit} if the semaphore is in use with another limit
--           {"erased"}; see inline/erased.lua
--           {"life"} if the call may not grant
--           {"evicted", owner ID, remaining ms} or {"unshadowed", error}; see lib/eviction.lua
--           {"gone"} if the owner of a refill does not hold the lock, or a stand-in is not wanted
--           {"late"} if the deadline has passed
--           {"corrupt", value of the counter}
--           {"denied", key} if a reader may not write the key that Redisson's readers need
--        The result of a release is
--           0 if nobody received it, or -1 if publishing was refused
--           {receivers, those that take no tickets}, and then 1 if the lock has no key left
--           -2 if only tickets had to be notified
--           the value of the counter as a string, or "", if there was no hold
--           {"data", one of those, the fields of lib/data.lua...} if it has found data
--        The result of a downgrade is "ok", "gone" or "revoked".
--        The queue extends "busy" and "other" by the latest token or 0, the position, and why there is none. If
--        only tickets keep a request from a held lock, the first one's remaining ms follow.
--        One of several operations fails with {"error", text}.
--
-- This file, those in inline, each usual.lua and sem/repeated.lua handle only the usual cases. They
-- define no functions, because Lua would create them on every run. Anything else, including any
-- failed command, is left to lib/operation.lua, which starts the operation again.

local KEYS, ARGV, try, tonumber = KEYS, ARGV, redis.pcall, tonumber
local keyCount, publishMode = #KEYS, ARGV[3]

-- The handshake calls the script without arguments to load it. With one, the key is a life's record.
if not publishMode then
  --include lib/probe
  return replicaError(KEYS[1]) or ARGV[1] and (redis.call('GET', KEYS[1]) or '') or 0
end

local single, markKey = keyCount < 6, false
if keyCount > 3 and keyCount % 3 == 1 then
  markKey, keyCount = not plusOne and KEYS[keyCount], keyCount - 1
end
local now, clockToken, nodeEpoch -- see inline/clock.lua
local mark, base -- see inline/mark.lua
local maxBlockLead = 50000 -- in µs; see mint in lib/grant.lua
local known -- see rw/usual.lua
local semaphores -- see sem/operations.lua
local existsAllowed, mgetAllowed -- see inline/survey.lua
local baseText, lowCounter -- see inline/grant.lua
local runOperation, reply
local k, a = 1, 4 -- the indexes of the series in KEYS and ARGV
local number, replyLength = 0, 1 -- number counts the operations

local lifeKey, lifeRecord, mayGrant -- see inline/life.lua
if ARGV[a] == '@' then
  lifeKey, lifeRecord, a = ARGV[a + 1], ARGV[a + 2], a + 3
end
local checkShadow, updateShadow, isShadowed
if ARGV[a] == '#' then
  local setting, index = ARGV[a + 1], ARGV[a + 2]
  a = a + 3
  --include lib/shadow
  --include lib/eviction
end

while k <= keyCount do
  local count = 1
  if ARGV[a] == '*' then
    count, a = ARGV[a + 1] + 0, a + 2
  end
  local code, owner, ttl = ARGV[a], ARGV[a + 1], ARGV[a + 2]
  local shared = code ~= '1' and code ~= 'r' and string.find(code, '^[RWUDPV]')
  local releases = code == 'r' or code == 't' or shared and (code == 'U' or code == 'V' or code == 'D')
  local channel, deadline, floor, nextArg, erased, standsIn
  if releases then
    channel, nextArg = ARGV[a + 3], a + 4
  else
    deadline, floor, nextArg = ARGV[a + 3] + 0, ARGV[a + 4] + 0, a + 6
    local sign = string.byte(ARGV[a + 5])
    standsIn = sign == 94 -- "^"
    if sign == 33 then -- "!"
      --include inline/erased
    end
    --include inline/clock
  end
  local seen, noQueues, noLocks, counters
  if count > 2 and not shared then -- a survey has a fixed cost
    --include inline/survey
  end

  local firstResult, results -- results is unset while all are the same integer
  for i = 1, count do
    local at = k + i - 1
    local lock, counter = KEYS[at], KEYS[at + count] or ARGV[#ARGV]
    local queue = KEYS[at + 2 * count] or ARGV[#ARGV + keyCount - 2]
    if i > 1 then
      owner, channel, nextArg = ARGV[nextArg], releases and ARGV[nextArg + 1], nextArg + (releases and 2 or 1)
    end
    -- The survey is out of date for a lock that occurs again.
    local surveyed = seen and not seen[counter]
    if surveyed then
      seen[counter] = true
    end
    local queueTTL, result, freed = not shared and (surveyed and noQueues and -2 or try('PTTL', queue)), nil, false
    number = number + 1

    local loss = erased and erased[at]
    if not releases and not mayGrant then
      result = not loss and { 'life' }
    elseif checkShadow and not releases and not standsIn and not loss then
      result = checkShadow(lock, shared and queue or string.sub(queue, 1, -6), owner)
    end
    if not result and not loss and not standsIn then
      --include inline/usual
    end

    local data
    if not result then
      if not runOperation then
        --include lib/probe
        --include lib/publish
        --include lib/counter
        --include lib/trace
        --include layout
        --include lib/grant
        --include lib/ticket
        --include lib/queue
        --include lib/data
        --include lib/operation
      end
      local fatal
      result, fatal, data = runOperation(code, releases, shared, a, owner, channel, lock, counter, queue, queueTTL, freed, loss)
      if fatal then
        return fatal
      end
    end
    if updateShadow and code ~= 'D' and (releases or ARGV[a + 5] ~= '+') then
      result = updateShadow(lock, owner, releases, ttl + 0, result)
    end
    if releases and (result == 0 or type(result) == 'number') then
      if result > 0 then
        local members = try('PUBSUB', publishMode == 'PUBLISH' and 'NUMSUB' or 'SHARDNUMSUB', queue)[2]
        result = { result, result - (members or 0) }
        if queueTTL == -2 and members ~= 0 and try('PTTL', counter) == -2 then
          result[3] = 1
        end
      elseif single and not data then
        return result
      end
    elseif not releases and type(result) == 'table' and ARGV[a + 5] ~= '' and keyCount > 1 then
      local field = result[1] == 'busy' and 4 or result[1] == 'other' and #result > 3 and 5
      local latest = field and try('GET', counter)
      if field == 5 and not counterTTL and (tonumber(result[6]) or 0) > 0 then
        --include inline/witness
      end
      if type(latest) == 'string' and #latest <= 16 and string.find(latest, '^%d+$') then
        result[field] = latest + 0
      end
    end
    if data and not (type(result) == 'table' and result[1] == 'error') then
      result = { 'data', result, data[1], data[2] }
    end

    if i == 1 then
      firstResult, results = result, count > 1 and type(result) ~= 'number' and { result }
    elseif results or result ~= firstResult then
      results = results or {}
      for j = #results + 1, i - 1 do
        results[j] = firstResult
      end
      results[i] = result
    end
  end
  k, a, replyLength = k + 3 * count, nextArg, replyLength + 1
  reply = reply or { 0, 0 }
  reply[replyLength] = results or firstResult
end
if semaphores then
  for _, s in pairs(semaphores) do
    --include sem/recount
  end
end
reply[1] = now or 0
return reply
