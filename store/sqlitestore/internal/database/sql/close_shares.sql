-- ?1 client. Makes its shares and their covers outlast its row, which the sweep of v0.1.0
-- may delete. That would admit a second holder.
UPDATE shares SET closed = 1 WHERE client = ?1;
UPDATE holds SET
    client = (SELECT client FROM shares WHERE name = holds.name AND NOT closed
              ORDER BY boot DESC, expires DESC LIMIT 1)
WHERE name IN (SELECT name FROM shares WHERE client = ?1) AND owner IN ('readers', 'writer');
