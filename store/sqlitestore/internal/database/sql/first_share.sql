-- ?1 name, ?2 boot. Returns the share of that boot that expires first.
SELECT owner, expires FROM shares WHERE name = ?1 AND boot = ?2 ORDER BY expires LIMIT 1;
