-- Like release.sql, for a batch with minimum holds ($4), which must be durable.
UPDATE {locks} SET
    state = CASE WHEN ($4::interval[])[{index}] > '0' THEN 'resting' ELSE 'free' END,
    expires_at = now() + ($4::interval[])[{index}]
WHERE {durable} AND name = ANY ($1::bytea[]) AND owner = ($2::text[])[{index}]
    AND state IN ('held', 'revoked') AND expires_at > now()
RETURNING {index}, token, cardinality(array_remove(waiters, $3::bigint)), {notify}
