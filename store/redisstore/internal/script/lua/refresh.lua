-- Extends several tickets, and reports what is in their way; see lib/ticket.lua.
--
-- KEYS   for each ticket, the lock and its queue
-- ARGV   1  the client's estimate of the server time in µs
--        2  "1" in the string layout, otherwise "0"
--        Then, for each ticket, the owner ID, its life in ms, its text from BLOCK on, and the key of
--        the lock's token counter.
-- Reply  for each ticket, five fields:
--           its position, or 0 if it is gone
--           the ms until the lock has room; negative if it has room now, or no TTL
--           the ms until the first ticket expires; negative if it has expired
--           the latest token, or 0
--           the stored owner if the lock has a single one, otherwise ""
--
-- The script never creates a ticket, so a repeated or delayed request is harmless.

local now = math.floor(serverTime(ARGV[1]) / 1000)

-- permitsLeft returns the ms until a semaphore has room for more permits than now, or -2 if
-- those of the first ticket fit already; see sem/holds.lua.
local function permitsLeft(lock, ticket, left)
  local permits, limit = string.match(ticket, ' ...p(%d+)/(%d+) ')
  local members = redis.pcall('ZRANGE', lock, '0', '1', 'WITHSCORES')
  if not members[4] or permits - members[2] <= limit + 0 then
    return -2
  end
  return left - scoreAt(lock, '-1') + members[4]
end

-- soleHolder does not use readLock, which may look at every reader.
local function soleHolder(lock)
  if ARGV[2] == '1' then
    local value = redis.pcall('GET', lock)
    return type(value) == 'string' and string.sub(value, 1, 100) or ''
  end
  local size = redis.pcall('HLEN', lock)
  local fields = (size == 1 or size == 2) and redis.pcall('HKEYS', lock) or {}
  return string.match(fields[fields[1] == 'mode' and 2 or 1] or '', '^(.-):write$') or size == 1 and fields[1] or ''
end

-- readFront returns the state that all tickets of a lock share, or false if there are none.
local function readFront(lock, queue, counter)
  keepQueue(queue) -- a full server allows the other writes only after this one
  local first = redis.call('ZRANGE', queue, '0', '0', 'WITHSCORES')
  local expiry, kind = string.match(first[1] or '', '^(%d+) %d+ %d+ %d+ %S+ ...(.)')
  if not expiry then
    return false
  end
  keepCounter(counter, 30000) -- see inline/witness.lua
  local front = { score = first[2] + 0, holdLeft = redis.call('PTTL', lock), ticketLeft = expiry - now }
  local token = tonumber(redis.pcall('GET', counter) or '') or 0
  front.token, front.holder = token < tokenLimit and token or 0, kind ~= 'p' and soleHolder(lock) or ''
  if kind == 'p' and front.holdLeft >= 0 then
    front.holdLeft = permitsLeft(lock, first[1], front.holdLeft)
  elseif kind == 'c' and front.ticketLeft > 0 then -- the reader may have missed its call
    front.holdLeft = -2
  end
  return front
end

local fronts, reply = {}, {}
for i = 1, #KEYS / 2 do
  local queue, life = KEYS[2 * i], ARGV[4 * i]
  local front = fronts[queue] or readFront(KEYS[2 * i - 1], queue, ARGV[4 * i + 2])
  local score = front and findTicket(queue, ARGV[4 * i - 1])
  if score then
    rewriteTicket(queue, score, (now + math.max(life, minLife)) .. ' ' .. life .. ' ' .. ARGV[4 * i + 1])
  end
  fronts[queue] = front
  reply[5 * i - 4] = score and (score - front.score) / 2 + 1 or 0
  reply[5 * i - 3] = score and front.holdLeft or 0
  reply[5 * i - 2] = score and front.ticketLeft or 0
  reply[5 * i - 1] = score and front.token or 0
  reply[5 * i] = score and front.holder or ''
end
return reply
