-- ?1 name, ?2 owner, ?3 kind, ?4 state, ?5 expires, ?6 life
UPDATE shares SET kind = ?3, state = ?4, expires = ?5, life = ?6 WHERE name = ?1 AND owner = ?2;
