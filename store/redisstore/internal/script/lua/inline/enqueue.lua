-- The usual case of putTicket in lib/queue.lua: a subscribed client is the first to wait
-- for a plain hold. It sets result.
local holder = hashLayout and try('HLEN', lock) == 1 and try('HKEYS', lock)[1] or not hashLayout and try('GET', lock)
if type(holder) == 'string' and holder ~= owner and #holder < 60 and string.find(holder, '^%x+%-%x+%-%x+%-%x+%-%x+:%d+$') then
  local life = ttl + 0 < 5000 and ttl or '5000'
  local text = ((now - now % 1000) / 1000 + math.max(life, 3000)) .. ' ' .. life .. ' ' .. code .. ' ' .. ARGV[a + 4] .. ' ' .. owner .. ' ' .. ARGV[a + 5]
  if now <= deadline and try('ZADD', queue, '0', text, '1', owner) == 2 then
    try('PEXPIRE', queue, '30000')
    result = { 'busy', holder, lockTTL, 0, 1 }
  end
end
