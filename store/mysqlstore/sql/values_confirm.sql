-- An unchanged row would not reach the binary log.
UPDATE $values SET request = ? WHERE name = UNHEX(?) AND $writable
