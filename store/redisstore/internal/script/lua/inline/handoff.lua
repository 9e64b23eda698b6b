-- The usual case of passOn in lib/queue.lua: a plain hold goes to a live, grantable mutex ticket.
-- It sets result, or else sets freed if it has already deleted the hold.
local first = try('ZRANGE', queue, '0', '2', 'WITHSCORES')
local ticket, following = first[1], first[5]
local expiry, life, block, floor, successor, inbox, request =
  string.match(ticket or '', '^(%d+) (%d+) (%d+) (%d+) (%S+) .g%S (%S+) (%d+)')
if expiry and life + 0 >= 3000 then
  --include inline/clock
  inbox = queue .. ':' .. inbox
  local left, numSub = expiry - now / 1000, publishMode == 'PUBLISH' and 'NUMSUB' or 'SHARDNUMSUB'
  local counts = ttl == '0' and try('PUBSUB', numSub, inbox) or try('PUBSUB', numSub, inbox, channel, queue)
  if clockToken and left > 0 and left < 60000 and counts[2] == 1 and counts[4] == counts[6] then
    freed = hashLayout and try('HLEN', lock) == 1 and try('HDEL', lock, owner) == 1
      or not hashLayout and try('GET', lock) == owner and try('DEL', lock) == 1
  end
  if freed then
    --include inline/advance
    local owner, ttl = successor, confirmed or life
    --include inline/grant
    if result then
      if try('ZREMRANGEBYSCORE', queue, first[2], first[2] == '0' and '1' or first[2] + 1) ~= 2 then
        try('PEXPIRE', queue, '0')
      end
      local message = owner .. ' grant ' .. request .. ' ' .. text .. ' ' .. (now - now % 1000) / 1000
      try(publishMode, inbox, confirmed and message .. ' ' .. confirmed or message)
      --include inline/ask
      result = -2
    end
  end
end
