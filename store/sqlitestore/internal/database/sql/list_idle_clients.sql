-- Returns the clients that have no holds.
SELECT id FROM clients c
WHERE NOT EXISTS (SELECT 1 FROM holds h WHERE h.client = c.id)
  AND NOT EXISTS (SELECT 1 FROM shares s WHERE s.client = c.id);
