package postgresstore

import "net"

// A target is where a connection leads.
type target struct {
	server   string // the time at which it started
	database string
	schemas  string // the search path

	direct bool // see connInfo
	socket net.Conn
	closed <-chan struct{}
}

// sameDatabase reports whether a spare connection reaches the database of the application's own
// connection, which is nil if none has been seen.
func sameDatabase(own, spare *target, hooks hookState) bool {
	switch {
	case hooks == noHooks:
		return true
	case own == nil:
		return hooks == sameHooks
	case own.database != spare.database:
		return false
	case own.server == spare.server:
		return true
	}
	// After a restart or a failover, a full pool may not lend a connection before its locks expire.
	// But its hooks lead it to the same server as the spare pool.
	return hooks == sameHooks && own.mayHaveMoved()
}

// mayHaveMoved reports false if the connection seems to be still on its server. One that the
// application keeps without using it has the server's farewell as its input.
func (t *target) mayHaveMoved() bool {
	select {
	case <-t.closed:
		return true
	default:
		return !t.direct || hasInput(t.socket)
	}
}
