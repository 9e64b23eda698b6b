-- Deletes expired values.
DELETE FROM {values}
WHERE {asynchronous} AND name = ANY (ARRAY(
    SELECT name FROM {values} WHERE expires_at <= now() LIMIT 20000 FOR UPDATE SKIP LOCKED))
