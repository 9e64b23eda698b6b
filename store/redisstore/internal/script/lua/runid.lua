-- Identifies the server that has a key. It never writes.
--
-- KEYS   any keys
-- Reply  the run ID, or ""

return string.match(redis.call('INFO', 'server'), 'run_id:(%w+)') or ''
