UPDATE bare SET expires = '-infinity' WHERE name = $1 AND owner = $2
