-- ?1 name
SELECT name, version, boot, uptime, written, life, data FROM name_values WHERE name = ?1;
