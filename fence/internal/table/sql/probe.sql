SELECT name, token, read_token FROM {table} WHERE 1 = 0
