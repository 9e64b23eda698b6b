-- ?1 id, ?2 id of the copy
INSERT INTO clients (id, uuid, host, pid, program, label, started)
SELECT ?2, uuid, host, pid, program, label, started FROM clients WHERE id = ?1;
