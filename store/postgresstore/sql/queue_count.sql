-- $1 and $2 are the first and last name, in hex.
SELECT encode(name, 'hex'), count(*) FROM {queue}
WHERE name BETWEEN decode($1, 'hex') AND decode($2, 'hex') AND expires_at > now()
GROUP BY name
