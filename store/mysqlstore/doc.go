// Package mysqlstore keeps locks in a table in MySQL or MariaDB.
//
// Importing it registers the URL scheme mysql with [holdfast.Open]:
//
//	mysql://USER:PASSWORD@HOST:PORT/DATABASE?table=holdfast_locks&tls=true
//	mysql://USER@/DATABASE?socket=/run/mysqld/mysqld.sock
//
// The scheme can also be mariadb, mysql2, trilogy, mysql+DRIVER or mariadb+DRIVER, and may follow
// jdbc: or r2dbc:.
//
// A lock is a row that expires by the server's clock, so it survives a broken
// connection. The first lock creates the tables; [Schema] returns the SQL for creating
// them in advance. See docs/stores/mysql.md for the main parameters and the server's settings.
//
// # Parameters
//
// The parameters ssl-ca, ssl-cert and ssl-key are synonyms of tls_ca, tls_cert and tls_key. user,
// password, allowCleartextPasswords and allowNativePasswords work as in JDBC and go-sql-driver.
// charset, parseTime and other settings of an application's queries or pool have no effect. Any
// parameter that is neither here nor in the manual is refused, including useSSL=true.
//
// Without tls, a TCP connection uses TLS unless the server has none, or only a version or cipher that
// Go refuses. useSSL=false, ssl=false and ssl_disabled=true turn that off.
//
// # Your own pool
//
// Set innodb_lock_wait_timeout and lock_wait_timeout, or a blocked statement stays on the server
// after its request has timed out. Open uses 1 and 2 seconds.
//
// Keep autocommit on, and on Galera put wsrep_sync_wait=7 into the DSN. Otherwise each statement
// costs more round trips.
//
// # Servers
//
// Holders lose their locks while mysqldump locks the tables, so pass --single-transaction.
// --ignore-table helps only if you name all five tables, and use no option that locks the whole
// server, such as --master-data.
//
// Galera's nodes do exclude each other, but each node judges expiry by its own clock.
//
// On MySQL, the doctor needs the PROCESS privilege to check replication.
//
// MySQL 5.7 and OceanBase's seekdb 1.4 each passed the conformance suite once, on one node.
//
// TiDB is not supported, because by default it refuses "LOCK IN SHARE MODE". By OceanBase's manual,
// that clause is exclusive there, so OceanBase grants one lock at a time.
//
// A proxy that splits reads from writes needs no configuration.
//
// HOLDFAST_MYSQL_USER supplies a missing user, and ~/.my.cnf is not read.
package mysqlstore
