-- Evaluates an expression only in the session that the client logged in to. A pooler greets its
-- clients with IDs of its own, and may run each statement in another session.
SELECT CASE WHEN CONNECTION_ID() <> ? THEN -1 WHEN $primary THEN $expression END $unlimited FOR UPDATE
