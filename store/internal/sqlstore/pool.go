package sqlstore

import (
	"context"
	"time"
)

// Connections is the use of the limit that has the fewest connections left: that of the server,
// the database or the account.
type Connections struct {
	Used, Limit int    // both 0 if unknown, as behind a pooler
	Setting     string // names the server setting that imposes the limit
}

// Tightest returns the limit that has the fewest connections left. It ignores those below 1.
func Tightest(limits ...Connections) (tightest Connections) {
	for _, c := range limits {
		if c.Limit > 0 && (tightest.Limit == 0 || c.Limit-c.Used < tightest.Limit-tightest.Used) {
			tightest = c
		}
	}
	return tightest
}

// Crowded reports whether more than half of the connections are in use.
func (c Connections) Crowded() bool { return 2*c.Used > c.Limit }

// A Pool has the connections of a backend.
type Pool interface {
	// OwnsPool reports whether the connections are the backend's, and not the application's.
	OwnsPool() bool

	// IdleConns returns the number of the pool's connections that are not in use.
	IdleConns() int

	// Full reports whether all connections that the pool may have are in use.
	Full() bool

	// PoolSize returns the most connections that the pool may have, or 0 if there is no limit.
	PoolSize() int

	// Aside returns a context whose statements run on new connections outside the pool, if the backend can
	// open those. It gives a login at most the time limit. The caller must call end, which closes them.
	Aside(ctx context.Context, limit time.Duration) (_ context.Context, end func())

	// CloseIdle closes all but keep of the idle connections of the backend's own pool.
	CloseIdle(keep int)
}
