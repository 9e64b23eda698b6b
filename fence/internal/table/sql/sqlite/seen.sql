SELECT token, read_token FROM {table} WHERE name = $1
