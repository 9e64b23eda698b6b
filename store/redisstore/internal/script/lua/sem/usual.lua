-- The usual cases of a semaphore, as statements of batch.lua: nobody waits, and the operation
-- adds the first hold or removes the only one. It sets queueTTL, and result if it succeeds.
-- Its inputs are those of rw/usual.lua.
local record = queue .. 'permit:' .. owner
queueTTL = try('PTTL', queue .. 'queue')
if queueTTL == -2 and releases then
  local members = try('ZRANGE', lock, '1', '2')
  if #members == 1 and string.find(members[1], owner .. ' ', 1, true) == 1 and try('DEL', lock, record) == 2 then
    result = -2
  end
elseif queueTTL == -2 and not plusOne and not next(try('ZRANGE', lock, '0', '0')) then -- a release will need ZRANGE
  local granted
  if clockToken and now <= deadline then
    local block, ttl, result = '1', '30000', nil -- as in rw/usual.lua
    --include inline/grant
    granted = result
  end
  local permits, limit = string.match(code, '(%d+)/(%d+)')
  if granted and try('SET', record, baseText .. ' ' .. permits, 'PX', ttl).ok
    and try('ZADD', lock, '-' .. permits, 'semaphore:' .. limit, ttl, owner .. ' ' .. permits) == 2 then
    if try('PEXPIRE', lock, ttl) == 1 then
      result = granted
    else
      try('DEL', lock)
    end
  end
end
