-- A ticket that starts with "!" is from a waiter that knows that the lock, its counter or its
-- queue must still exist. While a slot moves, they may be on different nodes.
ARGV[a + 5] = string.sub(ARGV[a + 5], 2)
vanished = {}
for at = k, k + count - 1 do
  local queue = KEYS[at + 2 * count]
  if queue and try('PTTL', KEYS[at + count]) == -2 and try('PTTL', KEYS[at]) == -2
    and try('PTTL', shared and queue .. 'queue' or queue) == -2 then
    vanished[at] = { 'vanished' }
  end
end
