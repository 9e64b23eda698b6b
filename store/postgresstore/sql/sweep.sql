-- Deletes rows after the name $1 (in hex) that have been idle for $2, and returns the
-- last name if there may be more. The floor rises in the same transaction. The
-- innermost query reads a row's pin; see sqlstore.PinName.
WITH deleted AS (
    DELETE FROM {locks}
    WHERE {asynchronous} AND name = ANY (ARRAY(
        SELECT name FROM {locks} AS l
        WHERE name > decode($1, 'hex') AND expires_at < now() - $2::interval
            AND (SELECT pin.expires_at > now() FROM {locks} AS pin
                WHERE pin.name = decode('02', 'hex') || decode(encode(sha256(l.name), 'hex'), 'escape')) IS NOT TRUE
        ORDER BY name LIMIT 2000
        FOR UPDATE SKIP LOCKED))
    RETURNING name, token
), raised AS (
    UPDATE {meta} SET token_floor = greatest(token_floor, (SELECT max(token) FROM deleted))
    WHERE id = 1 AND EXISTS (SELECT FROM deleted)
)
SELECT encode(name, 'hex') FROM deleted ORDER BY name OFFSET 1999
