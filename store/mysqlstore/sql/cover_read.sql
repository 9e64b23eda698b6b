-- The subquery has the order of its index, so that it reads only the last reader.
SELECT name, state, owner, token, expires_at - $now, $write, request,
  (SELECT CONCAT(l.expires_at - s.expires_at, ' ', s.owner) FROM $shared s FORCE INDEX (by_expiry)
    WHERE l.state = 'shared' AND s.name = l.name AND s.expires_at > $now AND s.token >= l.shared_from
    ORDER BY s.name DESC, s.expires_at DESC LIMIT 1)
FROM $locks l WHERE name IN ($names) $unlimited
