-- Identifies the session among those of all servers. A UUID ends with a number that the server
-- draws at its start, and with its host's address.
-- FOR UPDATE locks nothing here. It keeps a proxy from sending the query to a replica.
SELECT CONCAT(CONNECTION_ID(), RIGHT(UUID(), 18)) AS value FOR UPDATE
