-- Runs acquires and releases in order.
--
-- KEYS   For each operation, the lock, its token counter and its queue. Then, optionally,
--        the token mark (see lib/grant.lua). A call of one operation may move the queue,
--        and then the counter, to the end of ARGV.
-- ARGV   1  the client's estimate of the server time in µs
--        2  "MIN OFFSET" of the epoch (see inline/clock.lua), "" if both are 0, or "?" if
--           they are unknown, in which case nothing is granted
--        3  publish mode
--        Then, for an acquire:
--           number of tokens, owner ID, TTL in ms, deadline of the request in server µs,
--           floor that the tokens must exceed, ticket (see lib/queue.lua) or ""
--        and for a release:
--           "r", or "t" to also shorten the counter's TTL; owner ID, remaining minimum
--           hold in ms or the negated head start (see lib/queue.lua), channel of the lock
--        An operation on a read-write lock has the lock's stem (see rw/holds.lua) in place of
--        its queue. Its first argument is "R" or "W" to acquire for reading or writing, "U"
--        to release, or "D" to downgrade, which has the arguments of a release. So does an operation
--        on a semaphore, with "PN/LIMIT" to acquire N permits and "V" to release them.
-- Reply  {time or 0, result...}. A table is slow to build, so a single release returns an
--        integer result by itself, and a single grant may return only the time if its last
--        token follows from that and the epoch.
--        The result of an acquire is
--           the last token, if the lock was granted for the requested TTL
--           {"ok", last token, PTTL} if the owner already holds the lock
--           {"busy", owner ID, PTTL}
--           {"other", content code, PTTL, owner of a read-write lock or semaphore}
--           {"limit", limit} if the semaphore is in use with another limit
--           {"late"} if the deadline has passed
--           {"corrupt", value of the counter}
--           {"denied", key} if a reader may not write the key that Redisson's readers need
--        The result of a release is
--           0 if nobody received it, or -1 if publishing was refused
--           {receivers, those that take no tickets}
--           -2 if only tickets had to be notified
--           the value of the counter as a string, or "", if there was no hold
--        The result of a downgrade is "ok", "gone" or "revoked".
--        The queue extends "busy" and "other" by 0, the position, and why there is none. If
--        only tickets keep a request from a held lock, the first one's remaining ms follow.
--        One of several operations fails with {"error", text}.
--
-- This file, those in inline, each usual.lua and sem/repeated.lua handle only the usual cases. They
-- define no functions, because Lua would create them on every run. Anything else, including any
-- failed command, is left to lib/operation.lua, which starts the operation again.

local KEYS, ARGV, try, tonumber = KEYS, ARGV, redis.pcall, tonumber
local keyCount, publishMode = #KEYS, ARGV[3]

-- The handshake calls the script without arguments to load it.
if not publishMode then
  --include lib/probe
  return replicaError(KEYS[1]) or 0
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
local baseText, runOperation
local reply, n, a = nil, 1, 4

for k = 1, keyCount, 3 do
  local lock, counter = KEYS[k], KEYS[k + 1] or ARGV[#ARGV]
  local queue = KEYS[k + 2] or ARGV[#ARGV + keyCount - 2]
  local code, owner, ttl = ARGV[a], ARGV[a + 1], ARGV[a + 2]
  local shared = code ~= '1' and code ~= 'r' and string.find(code, '^[RWUDPV]')
  local releases = code == 'r' or code == 't' or shared and (code == 'U' or code == 'V' or code == 'D')
  local queueTTL, result, freed = not shared and try('PTTL', queue), nil, false

  if shared then
    if code == 'R' or code == 'U' then
      --include rw/usual
    elseif code ~= 'W' and code ~= 'D' then
      local s = semaphores and semaphores[lock]
      if s then
        --include sem/repeated
      else
        --include sem/usual
      end
    end
  elseif releases then
    if code == 'r' and (ttl == '0' or ttl == '-1') and publishMode ~= 'SPUBLISH PUBLISH' then
      if queueTTL ~= -2 then
        if not counterTTL then
          --include inline/handoff
        end
      elseif hashLayout and try('HDEL', lock, owner) == 1 or not hashLayout and try('GET', lock) == owner and try('DEL', lock) == 1 then
        result = tonumber(try(publishMode, ARGV[a + 3], '0')) or -1
      end
    end
  elseif queueTTL == -2 and not plusOne then
    local lockTTL = try('PTTL', lock)
    if lockTTL == -2 then
      --include inline/clock
      if clockToken and now <= ARGV[a + 3] + 0 then
        local block, floor = code, ARGV[a + 4]
        --include inline/grant
        if single and result == clockToken and not nodeEpoch then
          return now
        end
      end
    elseif keyCount > 1 and (tonumber(lockTTL) or 0) > 0 and string.find(ARGV[a + 5], '^[sf]g') then
      --include inline/enqueue
    end
  end

  if not result then
    if not runOperation then
      --include lib/probe
      --include lib/publish
      --include lib/counter
      --include layout
      --include lib/grant
      --include lib/ticket
      --include lib/queue
      --include lib/operation
    end
    local fatal
    result, fatal = runOperation(releases, shared, a, lock, counter, queue, queueTTL, freed)
    if fatal then
      return fatal
    end
  end
  if releases and type(result) == 'number' then
    if result > 0 then
      local members = try('PUBSUB', publishMode == 'PUBLISH' and 'NUMSUB' or 'SHARDNUMSUB', queue)[2]
      result = { result, result - (members or 0) }
    elseif single then
      return result
    end
  end
  n, a = n + 1, a + (releases and 4 or 6)
  reply = reply or { 0, 0 }
  reply[n] = result
end
if semaphores then
  for _, s in pairs(semaphores) do
    --include sem/recount
  end
end
reply[1] = now or 0
return reply
