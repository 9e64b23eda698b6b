SELECT token FROM {table} WHERE name = $1 FOR UPDATE
