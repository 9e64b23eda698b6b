-- ?1 name. Returns the clients that hold permits. Unlike DISTINCT, it reads only one row of
-- each client.
WITH RECURSIVE holders (client) AS (
    SELECT min(client) FROM shares WHERE name = ?1 AND permits > 0
    UNION ALL
    SELECT (SELECT min(client) FROM shares WHERE name = ?1 AND permits > 0 AND client > holders.client)
    FROM holders WHERE client IS NOT NULL)
SELECT client FROM holders WHERE client IS NOT NULL;
