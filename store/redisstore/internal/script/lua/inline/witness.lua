-- A waiter takes a lock without any key for a loss of data, but only a mutex makes its counter outlast
-- its hold. So the waiters behind other kinds keep the counter, here and in refresh.lua. If it has
-- expired, it gets the writer's token, or else one that no hold exceeds. latest is its value.
if latest then
  local left = tonumber(try('PTTL', counter)) or -1
  if left >= 0 and left < 60000 then
    try('PEXPIRE', counter, '90000')
  end
elseif clockToken then
  local record = result[2] == 'own-write' and try('GET', (shared and queue or string.sub(queue, 1, -6)) .. 'hold:' .. result[4])
  latest = type(record) == 'string' and string.match(record, '%d+$') or string.format('%.0f', clockToken)
  latest = try('SET', counter, latest, 'PX', '90000').ok and latest
end
