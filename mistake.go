package holdfast

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/engine"
)

// A mistake is a use of a lock that ends exclusion, although no call fails.
// It is only reported.
type mistake uint8

const (
	droppedLease mistake = iota
	sharedHold
	mistakeCount
)

var (
	errDroppedLease = errors.New("a lease was garbage collected without Unlock, so its lock will expire and admit another holder; " +
		"keep the lease until you unlock it, or use Do")
	errSharedHold = errors.New("a call shares the lock with its holder through context.WithoutCancel, so the two do not exclude each other; " +
		"start background work with holdfast.WithoutLeases, or pass Lease.Context if the holder waits for the call")
)

// misusedInterval is the least time between a client's events for one sort of mistake, which
// a program may make in every request.
const misusedInterval = time.Minute

// A mistakeLog has the time of the latest report of each sort of mistake.
type mistakeLog struct {
	mu       sync.Mutex
	reported [mistakeCount]time.Time
}

// due reports whether m is to be reported now, and then records that.
func (log *mistakeLog) due(m mistake, repeat bool) bool {
	log.mu.Lock()
	defer log.mu.Unlock()
	if last := log.reported[m]; !last.IsZero() && (!repeat || time.Since(last) < misusedInterval) {
		return false
	}
	log.reported[m] = time.Now()
	return true
}

// reportMistake emits e, or logs its error if nothing receives the client's events.
func (c *Client) reportMistake(ctx context.Context, m mistake, e Event) {
	switch {
	case !c.mistakes.due(m, c.observed()):
	case c.observed():
		c.emit(ctx, e)
	default:
		slog.WarnContext(ctx, "holdfast: "+e.Err.Error(), "lock", e.Name)
	}
}

// reportEngineMistake implements engine.Config.Warn.
func (c *Client) reportEngineMistake(ctx context.Context, e engine.Event) {
	if !c.observed() { // an observer gets Leaked for every dropped lease
		c.reportMistake(ctx, droppedLease, Event{Name: e.Name, Err: errDroppedLease})
	}
}
