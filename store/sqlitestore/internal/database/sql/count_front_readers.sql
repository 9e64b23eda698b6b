-- ?1 name. Returns the number of read tickets ahead of all others.
SELECT count(*) FROM tickets
WHERE name = ?1 AND seq < coalesce(
    (SELECT seq FROM tickets WHERE name = ?1 AND kind <> 2 ORDER BY seq LIMIT 1), 1 << 62);
