SELECT name, version, boot, uptime, written, life, data FROM name_values ORDER BY name;
