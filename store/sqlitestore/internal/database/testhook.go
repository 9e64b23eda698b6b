package database

import "database/sql"

// TestHooks exposes the state of a DB to the tests of package sqlitestore.
type TestHooks struct{ DB *DB }

// WhileBlocked calls f while no other call can use the database.
func (h TestHooks) WhileBlocked(f func() error) error {
	h.DB.sem <- struct{}{}
	defer h.DB.unlockConn()
	return f()
}

// Uses returns the number of reads and transactions so far.
func (h TestHooks) Uses() int {
	h.DB.sem <- struct{}{}
	defer h.DB.unlockConn()
	return h.DB.uses
}

// Conn returns the connection, for use within a read or a transaction.
func (h TestHooks) Conn() *sql.Conn { return h.DB.conn }
