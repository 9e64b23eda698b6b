SELECT pg_backend_pid(), current_setting('default_transaction_isolation'),
	(extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint, current_database(),
	concat(current_setting('search_path'), ' ', current_user),
	concat(current_setting('search_path'), current_schemas(false))
