-- Runs on each connection. A power loss kills every holder, so commits do not need to
-- wait for the disk.
PRAGMA synchronous = NORMAL;
PRAGMA foreign_keys = ON;
-- Keeps the log at about 1.7 MB.
PRAGMA wal_autocheckpoint = 400;
PRAGMA journal_size_limit = 1750000;
