-- A closed latch is its count as a string, as in Redisson. An open one has no key.
--
-- The round key has the ID of the update that closed the latch. It has no TTL, and is deleted
-- only while the latch is open, because waiters take a change of round for an opening. After
-- Redisson has opened a latch, the next operation deletes it. If Redisson closes the latch
-- again first, the old round continues.
--
-- KEYS   1  latch
--        2  round
--        3  a mark that the latch has opened in the last 90 days
--        4  stamps; see stamps.lua
-- Reply  {"ok", count, round, a round that the call has deleted, 1 if it has stored the stamps
--        without a TTL}, where "0" is no round
--        {"other", content code, "mutex" or "number"}

local latch, roundKey = KEYS[1], KEYS[2]
local stored = redis.pcall('GET', latch)
local count = not stored and 0 or type(stored) == 'string' and isCount(stored) and tonumber(stored)
-- In the string layout, a number with a TTL is another library's lock.
if not count or not hashLayout and redis.call('PTTL', latch) >= 0 then
  local _, content = readLock(latch)
  return replicaError(latch) or { 'other', content or 'mutex' }
end
local round, ended = redis.call('GET', roundKey) or '0', '0'
-- Only Redisson sets a latch without a round, and gives it no TTL. Any other number is data.
if stored and round == '0' and (ownLatches or redis.call('PTTL', latch) >= 0) then
  return replicaError(latch) or { 'other', 'number' }
end
