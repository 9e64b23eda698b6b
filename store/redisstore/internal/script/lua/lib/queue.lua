-- The queue's part in the operations of batch.lua. A result of nil means that the operation
-- continues as if there were no queue.

local function queueAcquire(op, current)
end

local function queueRelease(op, freed)
end
