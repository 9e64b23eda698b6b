-- Semaphores are an optional part of format 1. This file runs once, after
-- schema_shares.sql.
--
-- A hold of permits is a share of kind 4. Its cover has the owner 'writer', so clients that
-- know only read-write locks maintain the cover and never join it.

ALTER TABLE shares ADD COLUMN permits INTEGER NOT NULL DEFAULT 0;
ALTER TABLE tickets ADD COLUMN permits INTEGER NOT NULL DEFAULT 0;
ALTER TABLE tickets ADD COLUMN capacity INTEGER NOT NULL DEFAULT 0;

CREATE INDEX shares_holders ON shares (name, client) WHERE permits > 0;

-- One row for each name whose shares have permits.
CREATE TABLE semaphores (
    name     TEXT PRIMARY KEY,
    capacity INTEGER NOT NULL,
    used     INTEGER NOT NULL -- the sum of shares.permits
) STRICT, WITHOUT ROWID;

-- A trigger keeps the count right whichever statement deletes a share.
CREATE TRIGGER permits_delete AFTER DELETE ON shares WHEN old.permits > 0 BEGIN
    UPDATE semaphores SET used = used - old.permits WHERE name = old.name;
    DELETE FROM semaphores WHERE name = old.name AND used = 0;
END;
