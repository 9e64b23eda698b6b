-- Identifies the session among those of all servers. A UUID ends with a number that the server
-- draws at its start, and with its host's address.
SELECT CONCAT(CONNECTION_ID(), RIGHT(UUID(), 18)) AS value
