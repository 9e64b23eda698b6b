-- As in read_back.sql, FOR UPDATE leads to the primary.
SELECT $primary, @@autocommit, $now FOR UPDATE
