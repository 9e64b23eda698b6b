UPDATE bare SET expires = '2000-01-01' WHERE name = ? AND owner = ?
