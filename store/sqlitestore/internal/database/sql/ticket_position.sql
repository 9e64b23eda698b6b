-- ?1 client, ?2 name, ?3 owner. Far from the front, the position includes tickets that
-- have left, because counting would take time in proportion to the queue.
SELECT iif(t.seq - f.seq > 100 AND EXISTS (
               SELECT 1 FROM tickets WHERE name = ?2 AND seq < t.seq LIMIT 1 OFFSET 100),
           t.seq - f.seq + 1,
           (SELECT count(*) FROM tickets WHERE name = ?2 AND seq <= t.seq))
FROM (SELECT min(seq) AS seq FROM tickets WHERE name = ?2) f
CROSS JOIN tickets t
WHERE t.client = ?1 AND t.name = ?2 AND t.owner = ?3;
