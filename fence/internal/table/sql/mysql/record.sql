-- Every writer's transaction changes uses, even with an equal token. Its low 30 bits count
-- them, and its high bits are a checksum of the row that the holder's first one found, for
-- origin.sql. A row that v0.5.0 or earlier stored has only a count.
INSERT INTO {table} (name, token, uses) VALUES ($1, $2, CRC32(CONCAT_WS(' ', 0, 0, $2)) << 30)
ON DUPLICATE KEY UPDATE
  uses = IF(token < $2, CRC32(CONCAT_WS(' ', token, uses, $2)) << 30, uses + 1),
  token = GREATEST(token, $2)
