package contestants

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast"
)

// A Fleet is many clients of one caller each, which ask for their next turn at once.
type Fleet struct {
	Kind    string // one of FleetKinds
	Clients int
	Names   int // among which the clients are divided; 0 means one
	Turn    time.Duration
	Long    int // one turn in longEvery is this many times as long; 0 means equal turns
}

// The kinds of a Fleet.
const (
	FleetMutex     = "mutex"
	FleetFair      = "fair"
	FleetSemaphore = "semaphore" // of fleetPermits
	FleetElection  = "election"  // whose first leader stays
	FleetRW        = "rw"        // one client in writerEvery writes, and the others read
	FleetDistinct  = "distinct"  // each client has its own mutex
)

// FleetKinds lists all kinds.
var FleetKinds = []string{FleetMutex, FleetFair, FleetSemaphore, FleetElection, FleetRW, FleetDistinct}

const (
	fleetPermits = 10
	longEvery    = 20
	writerEvery  = 4
)

// Permits returns the number of permits of all names. A name's readers share one.
func (f Fleet) Permits() int { return f.names() * f.permitsPerName() }

func (f Fleet) permitsPerName() int {
	if f.Kind == FleetSemaphore {
		return fleetPermits
	}
	return 1
}

func (f Fleet) names() int {
	if f.Kind == FleetDistinct {
		return f.Clients
	}
	return min(max(f.Names, 1), f.Clients)
}

func (f Fleet) isReader(client int) bool {
	return f.Kind == FleetRW && client/f.names()%writerEvery != 0
}

// turn returns the length of a name's nth turn.
func (f Fleet) turn(n int) time.Duration {
	switch {
	case f.Kind == FleetElection:
		return 24 * time.Hour
	case f.Long > 0 && n%longEvery == 0:
		return time.Duration(f.Long) * f.Turn
	}
	return f.Turn
}

// lock waits for a lock of the fleet's kind. The other libraries have only a mutex.
func (f Fleet) lock(ctx context.Context, l Locker, name string, reader bool) (unlock func() error, err error) {
	if h, ok := l.(*holdfastLocker); ok {
		switch {
		case f.Kind == FleetFair:
			return unlockFunc(h.client.Mutex(name, &holdfast.MutexOptions{Fair: true}).Lock(ctx))
		case f.Kind == FleetSemaphore:
			return unlockFunc(h.client.Semaphore(name, fleetPermits, nil).Acquire(ctx, 1))
		case f.Kind == FleetElection:
			return unlockFunc(h.client.Election(name, nil).Campaign(ctx, ""))
		case reader:
			return unlockFunc(h.client.RWMutex(name, nil).RLock(ctx))
		case f.Kind == FleetRW:
			return unlockFunc(h.client.RWMutex(name, nil).Lock(ctx))
		}
	}
	return l.Lock(ctx, name)
}
