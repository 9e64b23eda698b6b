CREATE TABLE IF NOT EXISTS $queue (
  id         BIGINT          NOT NULL PRIMARY KEY,
  name       VARBINARY(1024) NOT NULL,
  arrival    BIGINT          NOT NULL AUTO_INCREMENT,
  owner      VARBINARY(255)  NOT NULL,
  expires_at BIGINT          NOT NULL,
  kind       VARBINARY(16)   NOT NULL,
  shared     TINYINT         NOT NULL,
  arrived_at BIGINT          NOT NULL,
  client     MEDIUMBLOB      NOT NULL,
  permits    INT             NOT NULL DEFAULT 0,
  capacity   INT             NOT NULL DEFAULT 0,
  KEY by_arrival (arrival),
  KEY by_name (name, arrival),
  KEY by_shared (shared, name, arrival)
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;
