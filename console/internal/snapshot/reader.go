package snapshot

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// readLimit ends a read of many requests, each of which the client's timeout limits.
	readLimit = time.Minute

	// slowRead is how long a read may take before the previous one counts as stale.
	slowRead = 10 * time.Second

	// A listing can cost the store a request for each lock. Without a visitor for idleAfter,
	// the pause between reads is therefore at least idlePerLock for each, up to maxIdlePause.
	idleAfter    = 30 * time.Second
	idlePerLock  = 10 * time.Millisecond
	maxIdlePause = time.Minute
)

// ErrClosed is the error of a Reader after Close.
var ErrClosed = errors.New("the console was closed")

// A Reader reads a store at intervals. It is safe for concurrent use.
type Reader struct {
	client   *holdfast.Client
	interval time.Duration
	log      *slog.Logger
	tasks    *task.Group // ended by Close

	visited  atomic.Pointer[time.Time] // the last call of Visit; nil before the first
	latest   atomic.Pointer[Snapshot]
	ready    chan struct{}      // closed after the first read
	requests chan chan struct{} // from Refresh; each is closed after a read
	history  *history
	blocked  blockades

	holders  *cache[[]holdfast.Holder]
	queues   *cache[[]holdfast.Waiter]
	findings *cache[[]holdfast.Finding]
	runs     *cache[*jobrequest.Request]
}

// NewReader starts to read the store of client.
func NewReader(client *holdfast.Client, interval time.Duration, log *slog.Logger) *Reader {
	r := &Reader{
		client: client, interval: interval, log: log, ready: make(chan struct{}), requests: make(chan chan struct{}),
		history: newHistory(time.Now(), historyBytes), tasks: task.NewGroup(),
	}
	r.holders = newCache(r.tasks, interval, maxLookups, client.HoldersOf)
	r.queues = newCache(r.tasks, interval, maxLookups, client.Waiters)
	r.runs = newCache(r.tasks, interval, maxLookups, r.latestRequest)
	r.findings = newCache(r.tasks, DiagnoseInterval, 1, func(ctx context.Context, _ string) ([]holdfast.Finding, error) {
		return client.Diagnose(ctx)
	})
	r.findings.failed = checkFailed
	r.latest.Store(new(Snapshot))
	r.tasks.Go(r.run)
	return r
}

// Close ends the requests in flight and waits for them.
func (r *Reader) Close() {
	r.tasks.Stop()
	r.tasks.Wait()
}

// Closed reports whether Close was called.
func (r *Reader) Closed() bool { return r.tasks.Stopped() }

// AwaitClaim waits in the background until a replica has taken the request, or it has expired. A replica
// that starts meanwhile takes it only from a requester that waits.
func (r *Reader) AwaitClaim(request jobrequest.Request) {
	r.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(r.tasks.Context(), jobrequest.TakeLimit)
		defer cancel()
		_, _ = jobrequest.Wait(ctx, r.client, request, func(jobrequest.Request) { cancel() }) // The job's page shows the result.
	})
}

func (r *Reader) run() {
	ctx := r.tasks.Context()
	for done := r.ready; ; {
		began := time.Now()
		r.update(ctx)
		if done != nil {
			close(done)
		}
		// A slow store gets longer pauses.
		if done = r.pause(ctx, max(r.interval, min(time.Since(began), slowRead))); ctx.Err() != nil {
			return
		}
	}
}

// pause waits until the next read is due. If Refresh asks for it, pause returns that request.
func (r *Reader) pause(ctx context.Context, least time.Duration) (request chan struct{}) {
	for {
		select {
		case <-ctx.Done():
			return nil
		case request = <-r.requests:
			return request
		case <-time.After(least):
		}
		s := r.latest.Load()
		if !r.idle() || time.Since(s.ReadAt) >= s.idlePause() {
			return nil
		}
		r.blocked.watch(ctx, s, r.client.HoldersOf)
	}
}

// update reads the store, and logs when that begins to fail or works again.
func (r *Reader) update(ctx context.Context) {
	s := r.read(ctx)
	s.Trend = extendTrend(r.latest.Load().Trend, s, time.Now())
	before := r.latest.Swap(s)
	if (s.Err == nil) != (before.Err == nil) { // The server may come back with other settings.
		r.findings.forget("")
	}
	switch {
	case ctx.Err() != nil:
	case s.Err != nil && before.Err == nil:
		r.log.WarnContext(ctx, "cannot read the store", "error", s.Err)
	case s.Err == nil && before.Err != nil:
		r.log.InfoContext(ctx, "the store can be read again")
	}
}

// idlePause returns how old s may become while nobody visits.
func (s *Snapshot) idlePause() time.Duration {
	return min(time.Duration(len(s.Locks))*idlePerLock, maxIdlePause)
}

// idle reports whether nobody has visited lately.
func (r *Reader) idle() bool {
	last := r.visited.Load()
	return last == nil || time.Since(*last) > idleAfter
}

// Visit is like Latest, and makes the reader keep to its interval for a while. The first visitor
// after an idle time waits for a read.
func (r *Reader) Visit(ctx context.Context) *Snapshot {
	wasIdle := r.idle()
	r.visited.Store(new(time.Now()))
	if s := r.latest.Load(); wasIdle && s.Err == nil && s.idlePause() > r.interval && time.Since(s.ReadAt) > r.interval {
		r.Refresh(ctx, "")
	}
	return r.Latest(ctx)
}

func (r *Reader) read(ctx context.Context) *Snapshot {
	ctx, cancel := context.WithTimeout(ctx, readLimit)
	defer cancel()
	list, err := admin.Of(r.client).List(ctx)
	if err != nil {
		return r.latest.Load().failed(err)
	}
	s := &Snapshot{ReadAt: time.Now(), Omitted: list.Omitted, Failures: list.Failures}
	var records []admin.Record
	records, s.RecordsErr = admin.Of(r.client).Records(ctx)
	s.Deadlocks, s.DeadlocksErr = r.client.Deadlocks(ctx)
	s.index(list.Holders, records)
	s.CronGroups = timeline.Groups(records)
	s.indexJobs()
	s.indexGroups(r.latest.Load())
	r.readQueues(ctx, s)
	r.blocked = r.blocked.update(s)
	s.sum()
	r.history.update(list.Holders, s.ReadAt)
	return s
}

// failed returns a copy of s that is marked as stale.
func (s *Snapshot) failed(err error) *Snapshot {
	stale := *s
	stale.Err = err
	return &stale
}

// Latest returns the result of the last read. It sends no request, and waits only for the
// first read.
func (r *Reader) Latest(ctx context.Context) *Snapshot {
	task.AwaitBriefly(ctx, r.ready, slowRead)
	s := r.latest.Load()
	if s.Err == nil && time.Since(s.ReadAt) > 2*(r.interval+slowRead)+s.idlePause() {
		return s.failed(fmt.Errorf("%w: it is slow to reply", holdfast.ErrUnavailable))
	}
	return s
}

// Refresh reads the store now, so that the next page shows a change to the named lock.
func (r *Reader) Refresh(ctx context.Context, name string) {
	ctx, cancel := context.WithTimeout(ctx, slowRead)
	defer cancel()
	r.holders.forget(name)
	r.queues.forget(name)
	r.runs.forget(name)
	done := make(chan struct{})
	select {
	case r.requests <- done:
	case <-r.tasks.Context().Done():
		return
	case <-ctx.Done():
	}
	task.AwaitBriefly(ctx, done, slowRead)
}
