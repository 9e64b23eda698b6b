SELECT CONCAT(column_name, ' ', IF(data_type = 'varbinary', column_type, data_type), IF(column_key = 'PRI', ' primary key', ''))
FROM information_schema.columns WHERE table_schema = $database AND table_name = '$table'
UNION ALL
SELECT CONCAT('engine ', COALESCE(engine, 'none'))
FROM information_schema.tables WHERE table_schema = $database AND table_name = '$table'
$unlimited
