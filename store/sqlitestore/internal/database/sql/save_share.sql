-- ?1 name, ?2 owner, ?3 kind, ?4 token, ?5 client, ?6 boot, ?7 now, ?8 expires, ?9 life,
-- ?10 permits
INSERT OR REPLACE INTO shares (name, owner, kind, state, token, client, closed, boot, since, expires, life, permits)
VALUES (?1, ?2, ?3, 1, ?4, ?5, 0, ?6, ?7, ?8, ?9, ?10);
