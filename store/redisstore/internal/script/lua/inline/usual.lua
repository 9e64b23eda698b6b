-- The usual cases of one operation. It sets result, or else leaves queueTTL and freed for
-- lib/operation.lua.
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
    elseif hashLayout and try('HLEN', lock) == 1 and try('HDEL', lock, owner) == 1
      or not hashLayout and try('GET', lock) == owner and try('DEL', lock) == 1 then
      result = tonumber(try(publishMode, channel, '0')) or -1
    end
  end
elseif queueTTL == -2 and not plusOne and ARGV[a + 5] ~= '+' then
  local lockTTL = surveyed and noLocks and -2 or try('PTTL', lock)
  if lockTTL == -2 then
    if clockToken and now <= deadline then
      local block = code
      --include inline/grant
      if single and result == clockToken and not nodeEpoch and not updateShadow then
        return now
      end
    end
  elseif keyCount > 1 and (tonumber(lockTTL) or 0) > 0 and string.find(ARGV[a + 5], '^[sf]g') then
    --include inline/enqueue
  end
end
