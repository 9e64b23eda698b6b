-- Returns the session's level, under one name or both. No variable has a single transaction's.
SHOW SESSION VARIABLES WHERE Variable_name IN ('transaction_isolation', 'tx_isolation')
