-- ?1 client. Deleting the rows ensures that each revocation is reported once.
DELETE FROM breaks WHERE client = ?1 RETURNING name, owner;
