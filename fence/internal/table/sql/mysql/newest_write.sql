SELECT token FROM {table} WHERE name = ? FOR UPDATE
