-- ?1 name, ?2 version, ?3 boot, ?4 uptime, ?5 written, ?6 life, ?7 data
INSERT OR REPLACE INTO name_values (name, version, boot, uptime, written, life, data)
VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7);
