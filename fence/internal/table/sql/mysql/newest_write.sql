SELECT CONCAT(token, ' ', IF(token = $2, uses >> 30, CRC32(CONCAT_WS(' ', token, uses, $2))))
FROM {table} WHERE name = $1 FOR UPDATE
