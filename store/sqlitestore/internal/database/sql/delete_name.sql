-- ?1 name. The floor must be raised to its token in the same transaction.
DELETE FROM names WHERE name = ?1;
