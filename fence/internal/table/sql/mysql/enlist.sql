-- Makes InnoDB take part in the transaction. It locks no row and takes no snapshot.
SELECT 1 FROM {table} WHERE 0 FOR UPDATE
