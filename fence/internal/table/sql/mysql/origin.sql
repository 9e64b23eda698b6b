-- Returns a checksum of the row as other writers have left it for this token. Readers and
-- the token's own transactions do not change the result. A missing row counts as zeros.
SELECT COALESCE(
  MAX(IF(token = $2, uses >> 30, CRC32(CONCAT_WS(' ', token, uses, $2)))),
  CRC32(CONCAT_WS(' ', 0, 0, $2))
) FROM {table} WHERE name = $1
