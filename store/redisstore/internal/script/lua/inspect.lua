-- Reads the state of several locks. It writes nothing.
--
-- KEYS   for each lock, its key and its token counter
-- ARGV   1  the client's estimate of the server time in µs
-- Reply  {time, entry...}, with one entry per lock: 0 if it is free, otherwise
--        {owner ID, PTTL, value of the counter or "", content code or ""}

local reply = { (serverTime(ARGV[1])) }
for i = 1, #KEYS, 2 do
  local owner, content, rwOwner = readLock(KEYS[i])
  if owner == nil then
    reply[#reply + 1] = 0
  else
    local token = redis.pcall('GET', KEYS[i + 1] or ARGV[#ARGV])
    if type(token) ~= 'string' then
      token = ''
    end
    if owner then
      owner = string.sub(owner, 1, 600)
    end
    reply[#reply + 1] = { owner or rwOwner or '', redis.call('PTTL', KEYS[i]), string.sub(token, 1, 64), content or '' }
  end
end
return reply
