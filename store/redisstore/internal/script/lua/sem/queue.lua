-- Serves the tickets of a semaphore; see lib/queue.lua.
--
-- Every operation first turns the tickets that fit into holds. The first of the remaining
-- tickets does not fit, so no later request does, and the tickets never have to be added up.
--
-- Only the release of a hold grants a ticket its life. Otherwise the ticket gets a reservation,
-- which lasts as long as the ticket would have, so that the delays of failed waiters do not add
-- up. Its owner's next acquire adds the token.

-- How many tickets remind looks at. The others find out at their next refresh.
local maxReminded = 32

-- nextToken returns a token, or nil and the reason. It reserves one
-- for each operation of the call at once. Each hold has its own copy of its token, so the
-- counter need not outlast it.
local function nextToken(s, op, floor)
  if op.token then -- see lib/standin.lua
    return op.token
  elseif not s.token or s.token == s.lastToken or s.token < floor then
    local block = (single or plusOne) and 1 or keyCount / 3
    local last, reason = mint(op.counter, 0, block, floor)
    if not last then
      return nil, reason
    end
    s.token, s.lastToken = last - block, last
  end
  s.token = s.token + 1
  return s.token
end

-- promote turns a ticket into a hold.
local function promote(s, op, t, permits, limit)
  -- A grantable ticket expects the default token options.
  local token = op.freed and t.grantable and t.reachable and not counterTTL and nextToken(s, op, t.floor)
  token = token and formatToken(token)
  local ttl = confirmedTTL(t)
  addHold(s, t.owner, token or '0', permits, token and (ttl or t.life) or t.owner == op.owner and op.ttl or t.left, limit)
  removeTicket(op.queue, t.score)
  if t.reachable then
    pcall(notify, t, token and grantMessage(t, token, ttl) or ' try 0')
  end
end

-- remind tells the first reachable ticket from an index on to look at the semaphore, if
-- something expires in left ms and that may be before the ticket's next refresh.
local function remind(op, index, left)
  for i = index, left <= minLife and index + 2 * maxReminded or -1, 2 do
    local t = ticketAt(op.queue, i)
    if not t or t.owner == op.owner then
      return
    elseif subscribers(t.inbox) ~= 0 then
      return 3 * left < t.life and pcall(notify, t, ' try 0')
    end
  end
end

-- serve promotes the tickets that fit, and returns the first one that remains. changed says
-- that a hold or a ticket was removed.
local function serve(s, op, changed)
  local first = firstTicket(op.queue, op.owner)
  while first do
    local permits, limit = string.match(first.text, ' ...p(%d+)/(%d+) ')
    if not permits or s.limit and s.limit ~= limit + 0 then
      -- It is from an earlier use of the name. Its owner gets an error and withdraws it.
      pcall(notify, first, ' try 0')
      return first
    elseif s.used + permits > limit + 0 then
      break
    end
    promote(s, op, first, permits, limit)
    first, changed = firstTicket(op.queue, op.owner), true
  end
  if first and changed then
    askToConfirm(op.queue, op.freed and first)
    local _, _, left = firstHold(s)
    remind(op, 0, left)
    if s.used < s.limit then -- later tickets may be waiting only for the first
      remind(op, 2, first.left)
    end
  end
  return first
end
