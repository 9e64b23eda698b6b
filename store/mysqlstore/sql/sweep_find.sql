SELECT name, token FROM $locks WHERE name > UNHEX(?) AND expires_at < $now - ? ORDER BY name LIMIT 500
