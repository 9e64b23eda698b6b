-- Counts the rows that must be gone when no client holds or waits for a lock.
SELECT (SELECT count(*) FROM holds) + (SELECT count(*) FROM waiters) + (SELECT count(*) FROM breaks);
