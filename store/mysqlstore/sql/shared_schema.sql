CREATE TABLE IF NOT EXISTS $shared (
  id         BIGINT          NOT NULL PRIMARY KEY,
  name       VARBINARY(1024) NOT NULL,
  state      VARBINARY(16)   NOT NULL,
  owner      VARBINARY(255)  NOT NULL,
  token      BIGINT          NOT NULL,
  granted_at BIGINT          NOT NULL,
  expires_at BIGINT          NOT NULL,
  request    BIGINT          NOT NULL,
  client     MEDIUMBLOB      NOT NULL,
  permits    INT             NOT NULL DEFAULT 0,
  KEY by_expiry (name, expires_at)
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;
