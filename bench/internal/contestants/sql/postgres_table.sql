CREATE TABLE bare (
  name text COLLATE "C" PRIMARY KEY,
  owner text NOT NULL,
  token bigint NOT NULL,
  expires timestamptz NOT NULL
)
