-- The database of a state directory, format 1.
--
-- An instant is a reading of the machine's monotonic clock in nanoseconds, without any
-- time namespace offset. It is valid only for the boot ID stored with it. The wall
-- clock never decides who holds a lock.

CREATE TABLE clients (
    id      TEXT PRIMARY KEY, -- names the client's liveness file
    uuid    TEXT NOT NULL,    -- prefix of the client's owner IDs; '' if unknown
    host    TEXT NOT NULL,
    pid     INTEGER NOT NULL, -- in the client's own PID namespace; for display only
    program TEXT NOT NULL,
    label   TEXT NOT NULL,
    started INTEGER NOT NULL  -- wall clock, Unix milliseconds; 0 if unknown
) STRICT, WITHOUT ROWID;

-- The counters of v0.1.0. A grant moves them into the floor. The statements of v0.10.0 name this table.
CREATE TABLE names (
    name  TEXT PRIMARY KEY,
    token INTEGER NOT NULL,   -- the latest token granted for the name
    used  INTEGER NOT NULL    -- wall clock of that grant, Unix hours; for purging only
) STRICT, WITHOUT ROWID;

CREATE INDEX names_used ON names (used);

CREATE TABLE holds (
    name    TEXT NOT NULL,
    owner   TEXT NOT NULL,
    kind    INTEGER NOT NULL, -- 1 mutex
    state   INTEGER NOT NULL, -- 1 held, 2 revoked, 3 tombstone (released during its minimum hold)
    token   INTEGER NOT NULL, -- the last token of this hold
    client  TEXT REFERENCES clients ON DELETE CASCADE, -- NULL for a tombstone, which outlives its client
    boot    TEXT NOT NULL,    -- the boot ID that the instants belong to
    since   INTEGER NOT NULL, -- instant of the grant
    expires INTEGER NOT NULL, -- instant at which the hold expires
    life    INTEGER NOT NULL, -- TTL in nanoseconds when expires was last set
    PRIMARY KEY (name, owner)
) STRICT, WITHOUT ROWID;

-- One row for each ticket (see schema_queue.sql). A waiter retries when it finds its row missing.
CREATE TABLE waiters (
    name   TEXT NOT NULL,
    owner  TEXT NOT NULL,
    client TEXT NOT NULL REFERENCES clients ON DELETE CASCADE,
    PRIMARY KEY (name, owner)
) STRICT, WITHOUT ROWID;

-- Revocations that the holder has not read yet.
CREATE TABLE breaks (
    client TEXT NOT NULL REFERENCES clients ON DELETE CASCADE,
    name   TEXT NOT NULL,
    owner  TEXT NOT NULL,
    PRIMARY KEY (client, name, owner)
) STRICT, WITHOUT ROWID;

CREATE TABLE meta (
    key   TEXT PRIMARY KEY,
    value INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

INSERT INTO meta (key, value) VALUES
    ('floor', 0), -- the highest token, apart from those in names
    ('swept', 0); -- wall clock of the latest sweep, Unix seconds
