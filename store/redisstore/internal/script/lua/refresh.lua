-- Extends several tickets; see lib/ticket.lua.
--
-- KEYS   for each ticket, the lock and its queue
-- ARGV   1  the client's estimate of the server time in µs
--        Then, for each ticket, the owner ID, its life in ms, and its text from BLOCK on.
-- Reply  for each ticket, its position or 0 if it is gone, and the PTTL of the lock
--
-- The script never creates a ticket, so a repeated or delayed request is harmless.

local now, reply = math.floor(serverTime(ARGV[1]) / 1000), {}
for i = 1, #KEYS / 2 do
  local queue, life = KEYS[2 * i], ARGV[3 * i]
  local score = findTicket(queue, ARGV[3 * i - 1])
  if score then
    rewriteTicket(queue, score, (now + life) .. ' ' .. life .. ' ' .. ARGV[3 * i + 1])
    keepQueue(queue)
  end
  reply[2 * i - 1] = score and position(queue, score) or 0
  reply[2 * i] = redis.call('PTTL', KEYS[2 * i - 1])
end
return reply
