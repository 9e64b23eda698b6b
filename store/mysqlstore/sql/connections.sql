-- Everybody may see the sessions of their own user. The session's max_user_connections is the account's.
SELECT @@max_connections most, @@max_user_connections most_own, COUNT(*) own FROM information_schema.processlist
WHERE user = SUBSTRING_INDEX(USER(), '@', 1)
