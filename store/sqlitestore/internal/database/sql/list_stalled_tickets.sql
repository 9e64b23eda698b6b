-- ?1 client, ?2 a JSON array of owners, ?3 an instant. Returns the first of those owners in
-- each queue, unless the queue starts with another ticket that lasts beyond the instant.
SELECT name, owner
FROM (SELECT name, owner, min(seq) AS seq FROM tickets
      WHERE client = ?1 AND owner IN (SELECT value FROM json_each(?2))
      GROUP BY name) own
WHERE (SELECT f.seq = own.seq OR f.expires <= ?3 FROM tickets f WHERE f.name = own.name ORDER BY f.seq LIMIT 1);
