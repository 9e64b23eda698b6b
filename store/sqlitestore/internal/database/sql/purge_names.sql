-- ?1 cutoff in Unix hours. Deletes a few free names that were last granted before the
-- cutoff. It runs for each grant and deletes more than one, so idle names cannot
-- accumulate.
DELETE FROM names WHERE name IN (
    SELECT n.name FROM names n
    WHERE n.used < ?1 AND NOT EXISTS (SELECT 1 FROM holds h WHERE h.name = n.name)
    ORDER BY n.used LIMIT 4)
RETURNING token;
