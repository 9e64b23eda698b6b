-- The server checks the user's rights before it rejects the repeated column. Its lists of
-- privileges would omit those of roles.
CREATE TABLE IF NOT EXISTS $locks (name INT PRIMARY KEY, name INT)
