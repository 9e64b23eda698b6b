-- Returns a row unless a cleanup began within the interval $1.
UPDATE {meta} SET swept_at = now()
WHERE {asynchronous} AND id = 1 AND swept_at NOT BETWEEN now() - $1::interval AND now() + $1::interval
RETURNING id
