-- $fronts is the union of a query for each name. MariaDB has no lateral join.
$fronts $unlimited
