-- An expression for a sqlstore.SignalState. It leaves a free lock alone, which the holder may be
-- about to take, and passes the lock on to the next waiter at once.
CASE WHEN IS_FREE_LOCK($signal) THEN 0 WHEN GET_LOCK($signal, 1) THEN 2 * RELEASE_LOCK($signal) ELSE 1 END
