-- Runs on each connection. A power loss kills every holder, so commits do not need to
-- wait for the disk. Values and detached holds are flushed separately.
PRAGMA synchronous = NORMAL;
PRAGMA foreign_keys = ON;
