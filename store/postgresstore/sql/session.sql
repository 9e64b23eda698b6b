SELECT pg_backend_pid(), current_setting('default_transaction_isolation')
