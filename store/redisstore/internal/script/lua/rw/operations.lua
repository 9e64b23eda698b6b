-- The body of loadReadWrite in lib/operation.lua. It returns the operations by their codes.

--include rw/holds
--include rw/index
--include rw/acquire
--include rw/release

return { R = acquireReadWrite, W = acquireReadWrite, U = releaseReadWrite, D = downgrade }
