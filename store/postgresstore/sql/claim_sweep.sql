-- Returns true unless a cleanup began within the interval $1, and no row if the meta
-- table is empty.
WITH claimed AS (
    UPDATE {meta} SET swept_at = now()
    WHERE {asynchronous} AND id = 1 AND swept_at NOT BETWEEN now() - $1::interval AND now() + $1::interval
    RETURNING id)
SELECT EXISTS (SELECT FROM claimed) FROM {meta} WHERE id = 1
