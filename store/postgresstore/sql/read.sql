-- $1 names. The row with index 0 has the clock: an acquire may have failed because its
-- deadline came from a reading before a clock step.
SELECT {index}, state, token, {left}, owner, {write} FROM {locks} WHERE name = ANY ($1::bytea[])
UNION ALL
SELECT 0, '', {clock}, 0, '', false
