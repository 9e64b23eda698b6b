-- The floor must be raised to their highest token in the same transaction.
DELETE FROM names;
