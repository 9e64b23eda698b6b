-- Changes covers together with their holds. Each row has its own alias, so that the join is
-- empty, and nothing changes, unless all of them match. Every alias is updated, so its row
-- is locked and read in its latest version at any isolation level.
UPDATE $rows SET $assignments WHERE $conditions AND $writable
