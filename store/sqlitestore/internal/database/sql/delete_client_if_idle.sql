-- ?1 client, ?2 boot, ?3 now. Deletes the client unless it may still hold a lock.
DELETE FROM clients
WHERE id = ?1
  AND NOT EXISTS (SELECT 1 FROM holds h WHERE h.client = ?1 AND (h.boot <> ?2 OR h.expires > ?3))
  AND NOT EXISTS (SELECT 1 FROM shares s WHERE s.client = ?1 AND (s.boot <> ?2 OR s.expires > ?3));
