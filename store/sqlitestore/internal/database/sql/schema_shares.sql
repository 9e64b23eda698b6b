-- Read-write locks are an optional part of format 1. This file runs once, after
-- schema_queue.sql.
--
-- A request for a mutex looks only at holds, also in v0.10.0. Read and write holds are
-- therefore rows in shares, and one row in holds, the cover, stands for all of a name's
-- shares. It looks like a mutex of the owner 'readers' or 'writer'. Its token is the latest
-- one, and it does not expire before any share. A share without a cover has ended.
--
-- The triggers run in the clients of every release, so none of them can free a live share.

ALTER TABLE tickets ADD COLUMN since INTEGER NOT NULL DEFAULT 0; -- instant of arrival, or 0

-- Columns without a comment are as in holds.
CREATE TABLE shares (
    name    TEXT NOT NULL,
    owner   TEXT NOT NULL,
    kind    INTEGER NOT NULL, -- 2 read, 3 write, 4 permit
    state   INTEGER NOT NULL, -- 1 held, 2 revoked
    token   INTEGER NOT NULL,
    client  TEXT NOT NULL,    -- has no row in clients if it closed and v0.1.0 swept it
    closed  INTEGER NOT NULL, -- 1 if the client has closed; the share then lasts until it expires
    boot    TEXT NOT NULL,
    since   INTEGER NOT NULL,
    expires INTEGER NOT NULL,
    life    INTEGER NOT NULL,
    PRIMARY KEY (name, owner)
) STRICT, WITHOUT ROWID;

CREATE INDEX shares_expires ON shares (name, boot, expires);
CREATE INDEX shares_client ON shares (client);

-- A cover belongs to the open client whose share expires last, so waiters notice that
-- client's death. The cover must move on before the deletion cascades to it.
CREATE TRIGGER clients_delete BEFORE DELETE ON clients BEGIN
    DELETE FROM shares WHERE client = old.id AND NOT closed;
END;

-- Instants from another boot cannot be compared, so such a share keeps the cover's expiry.
CREATE TRIGGER shares_delete AFTER DELETE ON shares BEGIN
    DELETE FROM holds
    WHERE name = old.name AND owner IN ('readers', 'writer')
      AND NOT EXISTS (SELECT 1 FROM shares WHERE name = old.name);
    UPDATE holds SET
        client = (SELECT client FROM shares WHERE name = old.name AND NOT closed
                  ORDER BY boot DESC, expires DESC LIMIT 1),
        expires = iif(boot = (SELECT min(boot) FROM shares WHERE name = old.name) AND
                      boot = (SELECT max(boot) FROM shares WHERE name = old.name),
                      (SELECT max(expires) FROM shares WHERE name = old.name AND boot = holds.boot),
                      expires)
    WHERE name = old.name AND owner IN ('readers', 'writer');
END;

-- Only v0.1.0 revokes a cover. It notifies one client, and may then delete the cover, which
-- would admit a second holder beside the other shares. It would mistake RAISE for a replaced
-- database, but reports an invalid JSON path as a refusal, with its text.
CREATE TRIGGER cover_revoke BEFORE UPDATE OF state ON holds
WHEN new.state = 2 AND old.owner IN ('readers', 'writer') BEGIN
    SELECT json_extract('{}', 'the lock has several holders; upgrade Holdfast to revoke them')
    WHERE (SELECT count(*) FROM shares WHERE name = old.name) > 1;
    UPDATE shares SET state = 2 WHERE name = old.name;
    INSERT OR IGNORE INTO breaks (client, name, owner)
    SELECT client, name, owner FROM shares WHERE name = old.name AND NOT closed;
END;
