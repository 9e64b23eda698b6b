-- Marks the database as written by a future format version.
PRAGMA user_version = 1000;
