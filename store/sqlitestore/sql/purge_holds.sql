-- ?1 boot, ?2 now. A tombstone from an earlier boot has expired once the uptime
-- reaches its TTL.
DELETE FROM holds
WHERE boot = ?1 AND expires <= ?2
   OR boot <> ?1 AND client IS NULL AND life <= ?2;
