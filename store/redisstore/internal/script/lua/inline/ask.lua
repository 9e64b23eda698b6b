-- Asks a ticket that has just become the first to confirm its TTL in advance, if its client does that.
-- Its inputs are queue and following, the text of that ticket or nil.
local waiter, waiterInbox = string.match(following or '', '^%d+ %d+ %d+ %d+ (%S+) %S+ (%S+) %d+%+')
if waiter then
  try(publishMode == 'PUBLISH' and 'PUBLISH' or 'SPUBLISH', queue .. ':' .. waiterInbox, waiter .. ' try 0')
end
