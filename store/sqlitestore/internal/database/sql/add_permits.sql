-- ?1 name, ?2 owner, ?3 permits, ?4 capacity. Runs before save_share.sql, which fires no
-- trigger if it replaces the owner's share.
INSERT INTO semaphores (name, capacity, used) VALUES (?1, ?4, ?3)
ON CONFLICT DO UPDATE SET
    used = used + ?3 - coalesce((SELECT permits FROM shares WHERE name = ?1 AND owner = ?2), 0);
