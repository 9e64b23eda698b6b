-- As in cover_read.sql, each subquery reads only one hold.
SELECT name, state, owner, token, expires_at - $now, $write, permits,
  (SELECT CONCAT(s.expires_at - $now, ' ', s.owner) FROM $shared s FORCE INDEX (by_expiry)
    WHERE l.state = 'shared' AND s.name = l.name AND s.expires_at > $now AND s.token >= l.shared_from
    ORDER BY s.name, s.expires_at LIMIT 1),
  (SELECT s.permits > 0 AND s.expires_at <= $now FROM $shared s FORCE INDEX (by_expiry)
    WHERE l.state = 'shared' AND s.name = l.name AND s.token >= l.shared_from
    ORDER BY s.name, s.expires_at LIMIT 1) IS TRUE
FROM $locks l WHERE name IN ($names) $unlimited
