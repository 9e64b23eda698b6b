-- Changes a latch; see read.lua. The count in the reply is that from before the update.
--
-- KEYS   5  the record of this update, which keeps that count for repeated requests
-- ARGV   1  the client's estimate of the server time in µs
--        2  deadline of the request in server µs
--        3  "set", "down" or "clear"
--        4  count, for "set"
--        5  ID of the update
--        6  TTL of the record in ms
--        7  publish mode
--        8  channel of the latch
-- Reply  also {"late", time} if the deadline has passed

local now = serverTime(ARGV[1])
local earlier = tonumber(redis.call('GET', KEYS[5]) or '')
if not earlier and now > tonumber(ARGV[2]) then
  return replicaError(latch) or { 'late', now }
end
if count > 0 or earlier then -- a closed latch must be able to open on a full server
  redis.call('PEXPIRE', KEYS[5], ARGV[6])
end
-- A repeated request writes too, so that WAIT covers the first copy.
redis.call('SET', KEYS[5], string.format('%.0f', earlier or count), 'PX', ARGV[6])
if earlier then
  return { 'ok', earlier, round, ended, kept }
end

local function markOpened()
  redis.call('SET', KEYS[3], '1', 'PX', '7776000000') -- as driver.LatchRetention
end

-- Redisson's waiters wake on the message 0, and expect 1 when the latch closes.
local operation = ARGV[3]
if count == 0 then
  endRound()
  if operation == 'set' and ARGV[4] == '0' then
    markOpened()
  elseif operation == 'set' then
    round = ARGV[5]
    redis.call('PEXPIRE', KEYS[3], '0')
    redis.call('SET', roundKey, round)
    redis.call('SET', latch, ARGV[4])
    stampRound()
    publish(ARGV[7], ARGV[8], '1')
  end
elseif operation == 'down' and count > 1 then
  redis.call('SET', latch, string.format('%.0f', count - 1), 'KEEPTTL')
elseif operation ~= 'set' then
  redis.call('PEXPIRE', latch, '0')
  endRound()
  markOpened()
  publish(ARGV[7], ARGV[8], '0')
end
return { 'ok', count, round, ended, kept }
