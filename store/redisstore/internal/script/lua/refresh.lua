-- Extends several tickets, and reports what is in their way; see lib/ticket.lua.
--
-- KEYS   for each ticket, the lock and its queue
-- ARGV   1  the client's estimate of the server time in µs
--        Then, for each ticket, the owner ID, its life in ms, and its text from BLOCK on.
-- Reply  for each ticket, three integers:
--           its position, or 0 if it is gone
--           the ms until the lock has room; negative if it has room now, or no TTL
--           the ms until the first ticket expires; negative if it has expired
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

-- readFront returns the state that all tickets of a lock share, or false if there are none.
local function readFront(lock, queue)
  keepQueue(queue) -- a full server allows the other writes only after this one
  local first = redis.call('ZRANGE', queue, '0', '0', 'WITHSCORES')
  local expiry, kind = string.match(first[1] or '', '^(%d+) %d+ %d+ %d+ %S+ ...(.)')
  if not expiry then
    return false
  end
  keepCounter(string.sub(queue, 1, -6) .. 'token', 30000) -- see inline/witness.lua
  local front = { score = first[2] + 0, holdLeft = redis.call('PTTL', lock), ticketLeft = expiry - now }
  if kind == 'p' and front.holdLeft >= 0 then
    front.holdLeft = permitsLeft(lock, first[1], front.holdLeft)
  elseif kind == 'c' and front.ticketLeft > 0 then -- the reader may have missed its call
    front.holdLeft = -2
  end
  return front
end

local fronts, reply = {}, {}
for i = 1, #KEYS / 2 do
  local queue, life = KEYS[2 * i], ARGV[3 * i]
  local front = fronts[queue] or readFront(KEYS[2 * i - 1], queue)
  local score = front and findTicket(queue, ARGV[3 * i - 1])
  if score then
    rewriteTicket(queue, score, (now + math.max(life, minLife)) .. ' ' .. life .. ' ' .. ARGV[3 * i + 1])
  end
  fronts[queue] = front
  reply[3 * i - 2] = score and (score - front.score) / 2 + 1 or 0
  reply[3 * i - 1] = score and front.holdLeft or 0
  reply[3 * i] = score and front.ticketLeft or 0
end
return reply
