-- Settles which life of the data the server is in, and whether that begins with a pause. A life
-- ends with a restart, a promotion or a flush. Its record is "RUN SINCE END", with times in server ms:
--
--   RUN    the server's run, or "?" if that is unknown
--   SINCE  when a client first saw the life
--   END    when the pause ends, or 0. It has a "?" after it if the only evidence is that clients
--          were listening. Those that hold nothing then unsubscribe, and the last one ends the pause.
--
-- KEYS   1  record
-- ARGV   1  the client's estimate of the server time in µs
--        2  run, or "" if it is unknown: the start of the run ID, and after a promotion more
--        3  channel of the holders
--        4  "RUN SINCE" of a life in which the client holds locks, "lost" if it has other evidence
--           of a restart, or ""
--        5  "1" if the record of another run is evidence of a restart, otherwise ""
--        6  "1" if a missing record is evidence of a restart, otherwise ""
--        7  length of a pause in ms
--        8  the length up to which to prolong a pause, for a holder that is still placing stand-ins, or 0
-- Reply  {record, time in ms}
--
-- A repeated request finds its record, and a delayed one that reaches another run fails.

local key, run, channel, held, pause = KEYS[1], ARGV[2], ARGV[3], ARGV[4], ARGV[7] + 0
local info = run ~= '' and redis.pcall('INFO', 'server')
if type(info) == 'string' and not string.find(info, 'run_id:' .. string.match(run, '^[^-]*'), 1, true) then
  return { err = 'NOSCRIPT this is another run' }
end

local now = math.floor(serverTime(ARGV[1]) / 1000)
local stored = redis.pcall('GET', key)
local was, since, ends, tentative = string.match(type(stored) == 'string' and stored or '', '^(%S+) (%d+) (%d+)(%??)$')
-- A run goes on when the server forgets that it was promoted.
if not was or string.sub(was, 1, #run) ~= run then
  local restarted = was and was ~= '?' and ARGV[5] == '1' or not was and ARGV[6] == '1'
  local listeners = tonumber(redis.pcall('PUBLISH', channel, '')) or 0
  was, since, ends, tentative = run ~= '' and run or '?', now, 0, ''
  if restarted then
    ends = now + pause
  elseif listeners > 0 then
    ends, tentative = now + pause, '?'
  end
elseif tentative == '?' and ends + 0 > now and redis.pcall('PUBSUB', 'NUMSUB', channel)[2] == 0 then
  ends, tentative = 0, ''
end

local life = string.format('%s %.0f', was, since + 0)
if held ~= '' and held ~= life and since + pause > now then
  ends, tentative = math.max(ends, since + pause), ''
end
if ends + 0 > now and since + ARGV[8] > ends + 0 then
  ends, tentative = math.min(now + pause, since + ARGV[8]), ''
end
local record = string.format('%s %.0f%s', life, math.min(ends, now + pause), tentative) -- the clock may have been set back
if record == stored then
  return replicaError(key) or { record, now }
end
redis.pcall('PEXPIRE', key, pause) -- lets a full server accept SET, which removes the TTL again
redis.call('SET', key, record)
return { record, now }
