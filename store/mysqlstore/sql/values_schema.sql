CREATE TABLE IF NOT EXISTS $values (
  name       VARBINARY(1024) NOT NULL PRIMARY KEY,
  version    BIGINT          NOT NULL,
  data       MEDIUMBLOB      NOT NULL,
  written_at BIGINT          NOT NULL,
  expires_at BIGINT          NOT NULL,
  request    BIGINT          NOT NULL,
  KEY by_expiry (expires_at)
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;
