-- $1 name in hex.
UPDATE {values} SET version = version WHERE {durable} AND name = decode($1, 'hex')
