-- The subquery follows the read of its row, as READ UNCOMMITTED requires. MySQL uses the
-- index for its order only if that includes the name.
SELECT name, state, owner, token, expires_at - $now, $write, request,
  (SELECT CONCAT(l.expires_at - s.expires_at, ' ', s.owner) FROM $shared s FORCE INDEX (by_expiry)
    WHERE l.state = 'shared' AND s.name = l.name AND s.expires_at > $now AND s.token >= l.shared_from
    ORDER BY s.name DESC, s.expires_at DESC LIMIT 1)
FROM $locks l WHERE name IN ($names) $unlimited
