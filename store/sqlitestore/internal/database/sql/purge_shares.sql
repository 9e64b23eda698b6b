-- ?1 boot, ?2 now. Deletes the shares that have expired or have no cover.
DELETE FROM shares
WHERE boot = ?1 AND expires <= ?2
   OR NOT EXISTS (SELECT 1 FROM holds h WHERE h.name = shares.name AND h.owner IN ('readers', 'writer'));
