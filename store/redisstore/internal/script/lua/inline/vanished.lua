-- A waiter puts "!TOKEN EXPECTS " before its ticket. The data is from the past if the counter is below
-- TOKEN, which the waiter has seen. If EXPECTS is "true", it also knows that the lock, its counter or its
-- queue must still exist. While a slot moves, they may be on different nodes.
local known, expects, ticket = string.match(ARGV[a + 5], '^!(%d+) (%a+) (.*)')
ARGV[a + 5], vanished = ticket, {}
for at = k, k + count - 1 do
  local queue = KEYS[at + 2 * count]
  local latest = queue and try('GET', KEYS[at + count])
  if latest == false and expects == 'true' and try('PTTL', KEYS[at]) == -2 and try('PTTL', shared and queue .. 'queue' or queue) == -2
    or type(latest) == 'string' and (tonumber(latest) or math.huge) < known + 0 then
    vanished[at] = { 'vanished' }
  end
end
