-- $fronts is the union of queue_front.sql for each name. MariaDB has no lateral join.
$fronts $unlimited
