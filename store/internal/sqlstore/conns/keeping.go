package conns

import (
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// Nobody may pass the first ticket. If its client connected only once a second, the whole queue
// would move that slowly. So while connections are scarce, the first waiters of a queue that moves
// keep one each, as long as their own counts leave enough for the application and for holders.

const (
	// keepTime is how long a waiter keeps its connection after its queue has moved.
	keepTime = 2 * time.Second
	// keepTurns is the distance within which it does. From further back, it must be likely to
	// reach the front within keepTime.
	keepTurns = 16
	// keepReserve is the number of connections that must be left. A waiter leaves one more for each
	// turnsPerReserved ahead of it, so that the last connections go to the first waiters.
	keepReserve      = 14
	turnsPerReserved = 4
	// keepCountAge is the age from which a count is repeated. It is below scarcePoll, so that the
	// waiters of many names do not all rely on the same free connections.
	keepCountAge = 800 * time.Millisecond
	// keepAfterRefusal is how long a refused client keeps nothing.
	keepAfterRefusal = 10 * time.Second
)

// Keeping decides whether a waiter keeps a connection while they are scarce.
type Keeping struct {
	mu        sync.Mutex // guards the fields below
	name      string     // of the moving queue in which the client is nearest to the front
	distance  int
	movedAt   time.Time
	refusedAt time.Time
	countedAt time.Time
	left      int           // connections at that count
	began     chan struct{} // closed when the client begins to keep a connection; may be nil
}

// RecordMove notes that a queue has moved, in which the client is among the first.
func (k *Keeping) RecordMove(name string, distance int) {
	k.update(func() {
		if name == k.name || distance <= k.distance || !k.wantedLocked() {
			k.name, k.distance, k.movedAt = name, distance, time.Now()
		}
	})
}

// RecordAdvance notes that the client has moved up in a queue, and may reach the front after wait.
func (k *Keeping) RecordAdvance(name string, distance int, wait time.Duration) {
	if distance <= keepTurns || wait < keepTime {
		k.RecordMove(name, distance)
	} else {
		k.RecordDistance(name, distance)
	}
}

// RecordDistance notes any other place, as when the client has gone to the end after its turn.
func (k *Keeping) RecordDistance(name string, distance int) {
	k.update(func() {
		if name == k.name {
			k.distance = distance
		}
	})
}

func (k *Keeping) recordRefusal() { k.update(func() { k.refusedAt = time.Now() }) }

// recordCount takes a zero n for a count that has failed.
func (k *Keeping) recordCount(n sqlstore.Connections) {
	k.update(func() { k.countedAt, k.left = time.Now(), n.Limit-n.Used })
}

func (k *Keeping) update(change func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	change()
	if k.began != nil && k.activeLocked() {
		close(k.began)
		k.began = nil
	}
}

func (k *Keeping) wantedLocked() bool {
	return time.Since(k.movedAt) < keepTime && time.Since(k.refusedAt) > keepAfterRefusal
}

func (k *Keeping) activeLocked() bool {
	enough := k.left >= keepReserve+k.distance/turnsPerReserved
	return k.wantedLocked() && enough && time.Since(k.countedAt) < keepCountAge
}

// needsCount reports whether the decision depends on a new count.
func (k *Keeping) needsCount() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.wantedLocked() && time.Since(k.countedAt) >= keepCountAge
}

// active reports whether the client keeps a connection. If not, began is closed when it does.
func (k *Keeping) active() (yes bool, began <-chan struct{}) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.began == nil {
		k.began = make(chan struct{})
	}
	return k.activeLocked(), k.began
}
