-- The usual case of grant in lib/grant.lua. It gives the free lock to owner for ttl, with
-- block tokens above floor. On success, result and text are the last token. For a
-- shared kind, it only reserves the token.
--include inline/mark
baseText = baseText or string.format('%d', base)
if #baseText ~= 16 then -- %d is faster, but overflows on a 32-bit server
  baseText = string.format('%.0f', base)
end
local token, text, maxLead = base, baseText, 1000000
if block ~= '1' then
  token, maxLead = base + block - 1, maxBlockLead
  token = token + token % 2
  text = string.format('%.0f', token)
end
local last, absent = counters and surveyed and counters[i], false
if not last then
  absent = counters and surveyed and last == false
  last = not absent and try('GET', counter)
end
if last and last ~= lowCounter then -- locks from one batch have equal counters
  local previous = #last == 16 and tonumber(last)
  lowCounter = previous and previous >= 0 and previous < base and last
end
if (not last or last == lowCounter) and floor + 0 < base and token < clockToken + maxLead and counterTTL ~= '0' then
  if mark and token > mark then
    mark = try('SET', markKey, text).ok and token
  end
  local keep = counterTTL or not mark and '86400000' or (ttl == '30000' or ttl + 0 < 30000) and '90000' or ttl + 60000
  local written
  if absent then -- MGET says the same of a key of another type
    written = try('SET', counter, text, 'PX', keep, 'NX')
  else
    written = try('SET', counter, text, 'PX', keep)
  end
  if written and written.ok then
    if shared then
      result = token
    elseif not hashLayout then
      written = try('SET', lock, owner, 'PX', ttl, 'NX')
      result = written and written.ok and token
    elseif try('HSET', lock, owner, '1') == 1 then
      if try('PEXPIRE', lock, ttl) == 1 then
        result = token
      else
        try('HDEL', lock, owner)
      end
    end
  end
end
