-- Sets confirmed to the TTL that a release may grant to a ticket in place of its life, or to false
-- or nil; see lib/ticket.lua. Its inputs are the text of the ticket and the ms that it has left.
-- A waiter that confirmed more than 100 ms ago may have been paused or cut off since.
local confirmed = math.abs(5000 - left) < 100 and string.match(ticket, '^%d+ %d+ %d+ %d+ %S+ %S+ %S+ %d+%+(%d+)')
