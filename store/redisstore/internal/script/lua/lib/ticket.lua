-- A lock's queue is a sorted set with two members for each ticket:
--
--   score N      "EXPIRY LIFE BLOCK FLOOR OWNER FLAGS INBOX REQUEST[+[TTL]] [SINCE]"
--   score N + 1  the owner ID, by which the ticket is found
--
-- N is even and grows in order of arrival. EXPIRY is in server ms. LIFE is the time in ms for
-- which a release may grant the lock. It must grant exactly that, because the waiter counts on
-- it, and would otherwise work beside a second holder. The client supplies the fields from
-- FLAGS on. It subscribes to the channel "QUEUE:INBOX", and REQUEST numbers its requests. SINCE is
-- the start of the wait in server ms; a first request omits it. The flags are:
--
--   1  "s" if the client is subscribed, "f" if it is and the ticket is fair, "p" if it polls
--   2  "g" if a release may grant it the lock, otherwise "-"
--   3  "r" if the ticket returns to the front after it was skipped, otherwise "-"
--   4  "w" for a writer, "r" for a reader, "c" for a reader that was called, "pN/LIMIT" for N
--      permits of a semaphore; none for a mutex
--
-- A "+" says that the waiter confirms in advance: a release tells it when it has become the first,
-- and its acquire then adds its TTL in ms. A release that follows soon grants that TTL in place of
-- LIFE, so the waiter needs no further request; see inline/advance.lua. Only the first ticket keeps
-- the TTL, or any waiter of a short queue that is cut off would stall the lock for that long. Clients
-- of v0.10.0 read only the digits before the "+".
--
-- The queue uses only commands that the client registry needs too, so that it works under
-- the same ACL. That excludes ZSCORE, ZRANK and ZCARD.

-- A ticket of this client states its TTL as its life, up to firstTerm. It lasts that long without
-- a request, but at least for minLife, which is also all that a polling client gets. The times
-- are in ms, and are repeated in inline and in package queue.
local minLife, firstTerm = 3000, 5000

-- findTicket returns the score of an owner's ticket, or false.
local function findTicket(queue, owner)
  local score = redis.call('ZADD', queue, 'XX', 'INCR', '0', owner)
  return score and score - 1
end

-- scoreAt returns the score of the member at an index, or nil.
local function scoreAt(queue, index)
  return tonumber(redis.call('ZRANGE', queue, index, index, 'WITHSCORES')[2])
end

-- rewriteTicket replaces the text of an existing ticket.
local function rewriteTicket(queue, score, text)
  redis.call('ZREMRANGEBYSCORE', queue, score, score)
  redis.call('ZADD', queue, score, text)
end

-- keepQueue makes a queue outlast its tickets.
local function keepQueue(queue)
  redis.call('PEXPIRE', queue, '30000')
end

-- position returns 1 for the first ticket. For others, it includes canceled tickets.
local function position(queue, score)
  return (score - scoreAt(queue, '0')) / 2 + 1
end
