-- Runs on a new database. Each commit writes whole pages, so small ones are faster.
-- The file shrinks when rows are deleted.
PRAGMA page_size = 2048;
PRAGMA auto_vacuum = FULL;
