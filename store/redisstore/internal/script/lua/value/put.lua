-- Writes a value unless its version is above a limit; see read.lua.
--
-- KEYS   1  value, which is also the name of its channel
-- ARGV   1  the limit, with 19 digits
--        2  the new value
--        3  TTL in ms, or 0 for none
--        4  publish mode

-- A full server accepts SET only after another write. It may replace a value, which ends or
-- prolongs a run or a term, but not add one.
if left > 0 then
  redis.call('PEXPIRE', key, left)
end
if stored and string.sub(stored, 1, 19) > ARGV[1] then
  -- This may be a repeated request whose first copy was not replicated. WAIT covers that
  -- copy only if this one writes too.
  if left <= 0 then
    redis.call('SET', key, stored, 'KEEPTTL')
  end
  return { 'ok', stored, left }
elseif ARGV[3] == '0' then
  redis.call('SET', key, ARGV[2])
else
  redis.call('SET', key, ARGV[2], 'PX', ARGV[3])
end
if shadow then
  setCopy(copyOf(ARGV[2], ARGV[3] + 0))
end
publish(ARGV[4], key, '0')
return { 'ok', ARGV[2], redis.call('PTTL', key) }
