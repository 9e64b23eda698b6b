// Package witness finds out whether a master of Sentinel is cut off, together with its client.
//
// Such a master goes on confirming writes while the sentinels replace it. A write counts only
// if the master has a witness: its replicas are current, so its successor would have the write, or
// the client reaches enough sentinels, so it would hear of a successor. Either is enough, and so
// neither a hung replica nor hung sentinels stop anything.
package witness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/count"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

const (
	// validity is how long a witness counts for further requests.
	validity = time.Second
	// retryDelay is how long a check without a witness counts.
	retryDelay = 200 * time.Millisecond
	// maxLag is the lag of a current replica, which acknowledges once a second. The server
	// counts whole seconds, so the acknowledgment may be up to a second older.
	maxLag = 1
)

// ErrIsolated reports that the master has replied, but has no witness.
var ErrIsolated = fmt.Errorf("%w: neither the master's replicas nor the sentinels confirm it, so it may have been replaced; "+
	"check that they are running and reachable", driver.ErrNotReplicated)

// Config configures a Witness.
type Config struct {
	Tasks     *task.Group
	Replicas  func(context.Context) ([]serverinfo.Replica, error) // asks the master
	Sentinels func(context.Context) bool                          // reports whether enough of them reply
}

// A Witness checks one master. It is safe for concurrent use.
type Witness struct {
	config Config

	mu       sync.Mutex // guards the fields below
	latest   *Check
	until    time.Time // see Until
	replicas int       // how many must be current
	failures int       // consecutive checks that have returned ErrIsolated
}

// A Check is one search for a witness.
type Check struct {
	renewAt time.Time // guarded by Witness.mu
	done    chan struct{}
	err     error
}

// New returns a Witness. It sends no request.
func New(config Config) *Witness { return &Witness{config: config} }

// Begin returns a recent check, or starts one that runs beside the caller's request. The check
// gets at least as much time as ctx has.
func (w *Witness) Begin(ctx context.Context) *Check {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if w.latest != nil && now.Before(w.latest.renewAt) {
		return w.latest
	}
	c := &Check{renewAt: now.Add(validity), done: make(chan struct{})}
	w.latest = c
	deadline, _ := ctx.Deadline()
	started := w.config.Tasks.Go(func() {
		ctx, cancel := context.WithTimeout(w.config.Tasks.Context(), max(time.Until(deadline), task.Timeout))
		defer cancel()
		w.finish(c, w.search(ctx))
	})
	if !started {
		c.err = driver.ErrClosed
		close(c.done)
	}
	return c
}

// Wait returns nil if the master has a witness. Otherwise the error matches driver.ErrNotReplicated
// or driver.ErrUnknown, as for a request that has had its effect.
func (c *Check) Wait(ctx context.Context) error {
	if task.IsClosed(c.done) {
		return c.err
	}
	select {
	case <-c.done:
		return c.err
	case <-ctx.Done():
		return fmt.Errorf("%w: neither the master's replicas nor the sentinels have confirmed it in time", driver.ErrNotReplicated)
	}
}

// Observe takes the replicas in the reply to a request that was sent at the given time. That
// saves a check if they are current.
func (w *Witness) Observe(replicas []serverinfo.Replica, sent time.Time) {
	if !w.observe(replicas, sent) {
		return
	}
	c := &Check{renewAt: time.Now().Add(validity), done: make(chan struct{})}
	close(c.done)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.latest, w.failures = c, 0
}

// Until returns the time up to which all writes have had a witness, and whether the master has since been
// found cut off. One failed check may be a hiccup, and does not count.
func (w *Witness) Until() (until time.Time, isolated bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.until, w.failures > 1
}

func (w *Witness) search(ctx context.Context) error {
	sent := time.Now()
	replicas, err := w.config.Replicas(ctx)
	if err == nil && w.observe(replicas, sent) {
		return nil
	}
	sent = time.Now()
	if w.config.Sentinels(ctx) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.until, w.replicas = sent, count.Func(replicas, isCurrent)
		return nil
	}
	switch {
	case err == nil:
		return ErrIsolated
	case lockerr.IsPermanentRefusal(err):
		return fmt.Errorf("%w; its replicas count only with the permission +info", ErrIsolated)
	}
	return fmt.Errorf("%w: cannot check the master's replicas: %v", driver.ErrUnknown, err)
}

// observe reports whether the replicas are a witness. All must be current, because the sentinels may promote
// any one. A master drops a disconnected replica from INFO, so fewer replicas than before may mean
// that it is cut off. Only the sentinels can exempt such a replica.
func (w *Witness) observe(replicas []serverinfo.Replica, sent time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	current := count.Func(replicas, isCurrent)
	if w.until.IsZero() {
		w.replicas = max(w.replicas, len(replicas))
	}
	w.replicas = max(w.replicas, current)
	if current == 0 || current < w.replicas {
		return false
	}
	if slices.ContainsFunc(replicas, func(r serverinfo.Replica) bool { return isCurrent(r) && r.Behind > 0 }) {
		sent = sent.Add(-(maxLag + 1) * time.Second)
	}
	w.until = clock.Later(w.until, sent)
	return true
}

func (w *Witness) finish(c *Check, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case err == nil:
		w.failures = 0
	case errors.Is(err, ErrIsolated):
		w.failures++
	}
	c.err = err
	if err != nil {
		c.renewAt = time.Now().Add(retryDelay)
	}
	close(c.done)
}

func isCurrent(r serverinfo.Replica) bool { return r.State == "online" && r.Lag <= maxLag }
