INSERT INTO bare VALUES ($1, $2, 1, now() + $3::interval)
ON CONFLICT (name) DO UPDATE SET owner = excluded.owner, token = bare.token + 1, expires = excluded.expires
WHERE bare.expires <= now()
RETURNING token
