INSERT INTO bare VALUES (?, ?, LAST_INSERT_ID(1), UTC_TIMESTAMP(6) + INTERVAL ? MICROSECOND)
ON DUPLICATE KEY UPDATE
  owner = IF(expires <= UTC_TIMESTAMP(6), VALUES(owner), owner),
  token = IF(owner = VALUES(owner), LAST_INSERT_ID(token + 1), token),
  expires = IF(owner = VALUES(owner), VALUES(expires), expires)
