package database

import (
	"database/sql"
	"time"
)

// TestHooks exposes the state of a DB to the tests of package sqlitestore.
type TestHooks struct{ DB *DB }

// Uses returns the number of reads and transactions so far.
func (h TestHooks) Uses() int {
	h.DB.sem <- struct{}{}
	defer h.DB.unlockConn()
	return h.DB.uses
}

// Pending returns the number of writes that could join a group.
func (h TestHooks) Pending() int {
	h.DB.pending.mu.Lock()
	defer h.DB.pending.mu.Unlock()
	return h.DB.pending.members.Len()
}

// SetGroupTime replaces groupTime. Call it within a transaction.
func (h TestHooks) SetGroupTime(d time.Duration) { h.DB.groupTime = d }

// Conn returns the connection, for use within a read or a transaction.
func (h TestHooks) Conn() *sql.Conn { return h.DB.conn }
