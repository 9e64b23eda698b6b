-- A format string, because pragmas take no parameters: the log's size in pages, and the
-- size in bytes that it shrinks to after it had to grow.
PRAGMA wal_autocheckpoint = %d;
PRAGMA journal_size_limit = %d;
