-- A locking read sees only committed rows at any isolation level, and proxies send it
-- to the primary.
SELECT name, state, owner, token, expires_at - $now, request, $contended, $write, shared_from
FROM $locks FORCE INDEX (PRIMARY)
WHERE name IN ($names) AND $writable $unlimited FOR UPDATE
