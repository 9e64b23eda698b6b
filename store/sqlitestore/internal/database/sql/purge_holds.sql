-- ?1 boot, ?2 now, ?3 wall clock in Unix milliseconds. A tombstone from an earlier boot has
-- expired once the uptime reaches its TTL, and a detached hold at the time in its client's ID.
DELETE FROM holds
WHERE boot = ?1 AND expires <= ?2
   OR boot <> ?1 AND client IS NULL AND life <= ?2
   OR boot <> ?1 AND client GLOB 'detached-*' AND CAST(substr(client, 10) AS INTEGER) <= ?3;
