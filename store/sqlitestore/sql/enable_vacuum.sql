-- Makes a new database shrink when rows are deleted.
PRAGMA auto_vacuum = FULL;
