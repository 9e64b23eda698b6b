SELECT version, {clock} FROM {meta} WHERE id = 1
