-- ?1 name, ?2 owner. The columns exist only once schema_permits.sql has run.
SELECT permits, capacity FROM shares JOIN semaphores USING (name) WHERE name = ?1 AND owner = ?2;
