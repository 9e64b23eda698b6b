SELECT version FROM $meta WHERE id = 1 LIMIT 1
