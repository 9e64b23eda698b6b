SELECT $primary, @@autocommit, $now
