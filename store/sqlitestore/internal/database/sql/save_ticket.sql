-- ?1 client, ?2 name, ?3 owner, ?4 kind, ?5 floor, ?6 block, ?7 boot, ?8 expires, ?9 now,
-- ?10 permits, ?11 capacity. An existing ticket keeps its place.
INSERT INTO tickets (client, name, owner, kind, floor, block, boot, expires, since, permits, capacity, yields, seq)
VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, 0,
        coalesce((SELECT max(seq) FROM tickets WHERE name = ?2), 0) + 1)
ON CONFLICT (client, name, owner) DO UPDATE SET floor = ?5, expires = ?8;
