package sqlstore

import (
	"context"
	"time"
)

const (
	// LifeName is the name of a free row of the lock table that names the server on which the table
	// was last used. No lock can have that name. Package failover explains the row.
	LifeName = "\x03"
	// Pause is how long a server that has taken over grants nothing.
	Pause = 3 * time.Second
	// MaxPauseLeft tells a pause from a clock that was set back. It is well above Pause, because a
	// statement's time can precede the row that it reads.
	MaxPauseLeft = Pause + 10*time.Second
)

// AsynchronousRisk is what a failover loses although holders return in its pause.
const AsynchronousRisk = "A failover can end the latest leases, forget a detached lock, and let a finished job run again."

// A Life is the content of the row LifeName. Times are in microseconds on the server's clock.
type Life struct {
	Since   int64 // when the row was written for its server; 0 if there is no row
	Opens   int64 // the end of the pause; 0 if there was none
	Now     int64
	Current bool // the row names this server, or the server needs none
}

// Lives runs the statements for the row LifeName. Acquire, Share and GrantPermits grant nothing unless that
// row is current and its pause is over, or Op.StandsIn is set.
type Lives interface {
	// Life reads the row. It fails on a server that accepts no writes.
	Life(ctx context.Context) (Life, error)

	// BeginLife durably makes the row current, unless it is. The life begins with Pause, except after a
	// clean restart, or if the row was missing and lost is not set. BeginLife may instead move the
	// pool to another host, whose server is the better primary.
	BeginLife(ctx context.Context, lost bool) error

	// HasSeveralHosts reports whether BeginLife may have to wait for other hosts.
	HasSeveralHosts() bool

	// ProlongPause implements standin.Server.Prolong.
	ProlongPause(ctx context.Context) error
}
