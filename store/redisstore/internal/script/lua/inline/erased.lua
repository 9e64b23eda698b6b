-- A waiter puts "!TOKEN NEEDED STATE MS HOLDER " before its ticket. The data is from the past if the counter
-- is below TOKEN, which the waiter has seen. If STATE is "keys", it also knows that the lock, its counter or its
-- queue must still exist. While a slot moves, they may be on different nodes, and the call has one key.
-- If STATE is "out", it has noticed a loss before. NEEDED is the trace that admits it, and MS is for how
-- long it would stay out. HOLDER is the owner ID that it has seen, if that hold cannot have expired
-- before the loss.
local token, needed, state, ms, holder, ticket = string.match(ARGV[a + 5], '^!(%d+) (%d+) (%a+) (%d+) (%S*) (.*)')
ARGV[a + 5], erased = ticket, {}
for at = k, k + count - 1 do
  local queue, latest = KEYS[at + 2 * count] or ARGV[#ARGV], KEYS[at + count] and try('GET', KEYS[at + count])
  if state == 'out' or type(latest) == 'string' and (tonumber(latest) or math.huge) < token + 0
    or latest == false and state == 'keys' and try('PTTL', KEYS[at]) == -2 and try('PTTL', shared and queue .. 'queue' or queue) == -2 then
    erased[at] = { token = needed + 0, ms = ms + 0, holder = holder }
  end
end
