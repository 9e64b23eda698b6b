CREATE TABLE IF NOT EXISTS $locks (
  name        VARBINARY(1024) NOT NULL PRIMARY KEY,
  state       VARBINARY(16)   NOT NULL,
  owner       VARBINARY(255)  NOT NULL,
  token       BIGINT          NOT NULL CHECK (token < 9007199254740992),
  granted_at  BIGINT          NOT NULL,
  expires_at  BIGINT          NOT NULL,
  wanted_at   BIGINT          NOT NULL DEFAULT 0,
  request     BIGINT          NOT NULL,
  client      MEDIUMBLOB      NOT NULL,
  shared_from BIGINT          NOT NULL DEFAULT 0,
  permits     INT             NOT NULL DEFAULT 0
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;

CREATE TABLE IF NOT EXISTS $meta (
  id          INT    NOT NULL PRIMARY KEY,
  version     INT    NOT NULL,
  token_floor BIGINT NOT NULL,
  swept_at    BIGINT NOT NULL
) ENGINE = InnoDB;

INSERT IGNORE INTO $meta (id, version, token_floor, swept_at) VALUES (1, 2, 0, 0);
