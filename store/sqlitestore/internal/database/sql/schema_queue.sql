-- The queue is an optional part of format 1.

CREATE TABLE IF NOT EXISTS tickets (
    name    TEXT NOT NULL,
    seq     INTEGER NOT NULL, -- order of arrival
    owner   TEXT NOT NULL,
    client  TEXT NOT NULL REFERENCES clients ON DELETE CASCADE,
    kind    INTEGER NOT NULL, -- 1 mutex, 2 read, 3 write, 4 permit
    floor   INTEGER NOT NULL, -- the tokens must be greater
    block   INTEGER NOT NULL, -- number of tokens to reserve
    boot    TEXT NOT NULL,
    expires INTEGER NOT NULL, -- instant from which the ticket is skipped
    yields  INTEGER NOT NULL, -- 0; nothing reads it, but the statements of v0.10.0 name it
    PRIMARY KEY (name, seq),
    UNIQUE (client, name, owner)
) STRICT, WITHOUT ROWID;

-- A ticket also has a row in waiters, which the statements of v0.10.0 need too. They
-- find it by the prefix.
CREATE TRIGGER IF NOT EXISTS tickets_delete AFTER DELETE ON tickets BEGIN
    DELETE FROM waiters WHERE name = old.name AND owner = '~' || old.owner;
END;
