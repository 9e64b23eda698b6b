INSERT INTO $values (name, version, data, written_at, expires_at, request)
SELECT UNHEX(?), ?, UNHEX(?), $clock, IF(?, 9223372036854775807, $now + ?), LAST_INSERT_ID(?)
FROM DUAL WHERE $at_most >= 0 AND $writable
-- As in acquire.sql, this order works whether an assignment sees old or new values, and
-- LAST_INSERT_ID returns 0 unless the row is written.
ON DUPLICATE KEY UPDATE
  data = IF($replaceable, VALUES(data), data),
  written_at = IF($replaceable, VALUES(written_at), written_at),
  request = IF($replaceable, VALUES(request), request + LAST_INSERT_ID(request - request)),
  version = IF($replaceable, VALUES(version), version),
  expires_at = IF($replaceable OR request = VALUES(request), VALUES(expires_at), expires_at)
