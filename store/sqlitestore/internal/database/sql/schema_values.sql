-- Values are an optional part of format 1. Clients that do not know them ignore them.
--
-- A value outlives reboots, so the time of its last write is stored on two clocks.

CREATE TABLE name_values (
    name    TEXT PRIMARY KEY,
    version INTEGER NOT NULL,
    boot    TEXT NOT NULL,
    uptime  INTEGER NOT NULL, -- nanoseconds since that boot, including suspended time
    written INTEGER NOT NULL, -- wall clock, Unix nanoseconds
    life    INTEGER NOT NULL, -- TTL in nanoseconds; 0 means forever
    data    BLOB NOT NULL
) STRICT;

CREATE INDEX name_values_expiry ON name_values (written + life) WHERE life > 0;
