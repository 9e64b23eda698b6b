-- Counts the lock names whose token counters are still stored.
SELECT count(*) FROM names;
