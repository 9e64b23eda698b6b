-- Returns 1 if the session is waiting for the signal. A user needs no privilege to see its own.
-- FOR UPDATE keeps a proxy from sending the statement to a replica.
SELECT (SELECT COUNT(*) FROM information_schema.processlist WHERE id = ? AND INSTR(info, $signal) > 0) FOR UPDATE
