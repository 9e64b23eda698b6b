DELETE FROM {shared} AS s WHERE {durable} AND id = $1 AND token = $2 AND permits = 0 AND {unexpired} AND {covered}
RETURNING true
