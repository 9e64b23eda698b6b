-- Like timeline.sql, for a server that does not tell.
SELECT {server}, '', false WHERE {primary}
