package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/count"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A worker is one call of Run.
type worker struct {
	*Group
	fn       Func
	failures failures
	offering atomic.Bool // it stands aside because of a failing shard

	failing   bool // the latest request has failed
	crashLoop bool // it has warned of one
}

// A membership is a worker for as long as it has one permit.
type membership struct {
	*worker
	permit   *holdfast.Lease
	joinedAt time.Time
	validity time.Duration // what a renewal of the permit gives
	calls    *errgroup.Group

	cohort       int64 // the newest member's token at the first read
	firstShardAt time.Time
	endTrial     context.CancelFunc // withdraws the notice untried; nil if that was not posted

	view       view      // as last read
	progressAt time.Time // when the view last changed, or the share grew or was complete
	searchedAt time.Time
}

// A view has the numbers whose change may mean that shards have become free.
type view struct{ share, members int }

var errErased = errors.New("the store has lost the worker's permit")

// join takes part in the group until the permit ends. It returns nil when it should be called again.
func (w *worker) join(ctx context.Context) error {
	// A stand-by polls, because a waiting call would look like a problem to operators.
	permit, err := w.locks.Semaphore(w.name, w.shards, &holdfast.SemaphoreOptions{TTL: w.opts.TTL, Margin: w.opts.Margin}).TryAcquire(ctx, 1)
	if limit, ok := errors.AsType[*holdfast.LimitError](err); ok {
		err = fmt.Errorf("it is running with %d shards, and this worker has %d; to change the number, stop all workers first", limit.InUse, limit.Wanted)
		return lockerr.Matching(err, limit)
	}
	if err != nil {
		if err = w.tolerate(ctx, err); err == nil {
			w.pause(ctx)
		}
		return err
	}
	m := &membership{worker: w, permit: permit, joinedAt: time.Now(), validity: time.Until(permit.Deadline())}
	loss, err := m.work(ctx)
	if loss == nil || ctx.Err() != nil {
		return err
	}
	w.opts.Logger.Warn("the worker has lost its place in the shard group, and will join again", "error", loss)
	if loss == errErased {
		// The store may have lost the others' shards too, and they stop at their next read.
		backoff.Sleep(ctx, 2*w.opts.Interval)
	} else {
		w.pause(ctx)
	}
	return nil
}

// work serves shards until the membership ends, and then leaves the group. Unless ctx has ended,
// it returns either the loss of the permit or an error that ends Run.
func (m *membership) work(ctx context.Context) (loss, err error) {
	var posting sync.WaitGroup
	present, left := context.WithCancel(context.WithoutCancel(ctx))
	defer posting.Wait()
	defer left()
	// While a function runs, the permit keeps out workers with another number of shards.
	defer m.permit.Unlock()

	var active context.Context
	m.calls, active = errgroup.WithContext(m.permit.Bind(ctx))
	posting.Go(func() {
		// If the functions return soon, the permit's end tells the others.
		if <-active.Done(); backoff.Sleep(present, m.opts.Interval/4) && m.permit.Check() == nil {
			m.post(present, aside)
		}
	})
	m.calls.Go(func() (err error) {
		// The first pause lets workers that start together see each other.
		for err == nil && m.pause(active) {
			err = m.tolerate(active, m.balance(active))
		}
		return err
	})
	switch err = m.calls.Wait(); {
	case err == errErased:
		// An operator may have freed the permit, which some stores tell only a renewal.
		if m.renew(ctx); !errors.Is(m.permit.Check(), holdfast.ErrRevoked) {
			return err, nil
		}
	case err != nil, ctx.Err() != nil:
		return nil, err
	}
	if err = m.permit.Check(); errors.Is(err, holdfast.ErrLost) {
		return err, nil
	}
	return nil, err
}

// renew renews the permit ahead of time. If that fails, the regular renewal follows.
func (m *membership) renew(ctx context.Context) { _ = m.permit.Extend(ctx, m.validity) }

// tolerate returns err if it ends the membership. Otherwise it logs the first error of an outage.
func (w *worker) tolerate(ctx context.Context, err error) error {
	switch {
	case err == nil, errors.Is(err, holdfast.ErrHeld), ctx.Err() != nil:
		w.failing = false
	case err == errErased, lockerr.IsPermanent(err):
		return err
	case !w.failing:
		w.failing = true
		w.opts.Logger.Warn("a request of the shard group has failed, and will be retried", "error", err)
	}
	return nil
}

// balance gives up or takes shards until the worker has its share.
func (m *membership) balance(ctx context.Context) error {
	members, err := m.readMembers(ctx, m.permit)
	if err != nil || m.permit.Check() != nil {
		return err
	}
	own := slices.IndexFunc(members, func(m member) bool { return m.own })
	if own < 0 {
		return errErased
	}
	m.warnOfCrashLoop(members)
	defer m.prove(ctx, members[own])
	// Workers that start together count each other in full, until each has had time to prove itself.
	m.cohort = cmp.Or(m.cohort, members[len(members)-1].Token)
	after := m.cohort
	if time.Since(m.joinedAt) > 2*m.probation() {
		after = 0
	}
	now := view{m.share(members, after), len(members)}
	if now != m.view || m.tasks.len() >= now.share {
		m.view, m.progressAt = now, time.Now()
	}
	m.tasks.stopBeyond(now.share)
	// The shards of a dead worker are free within a TTL. After that, a search is unlikely to succeed.
	stalled := time.Since(m.progressAt) > m.opts.TTL+4*m.opts.Interval
	if stalled && time.Since(m.searchedAt) < 8*m.opts.Interval && !m.failures.dueSince(m.searchedAt) {
		return nil
	}
	return m.search(ctx, now.share-m.tasks.len())
}

// prove shows the group when this worker is no longer a newcomer.
func (m *membership) prove(ctx context.Context, own member) {
	age := time.Since(m.joinedAt)
	switch idle := m.firstShardAt.IsZero(); {
	case idle && m.endTrial == nil && age > m.probation()/2:
		// A worker that will crash at its first shard renews its permit until it gets one.
		trial, end := context.WithCancel(ctx)
		m.endTrial = end
		m.calls.Go(func() error { m.post(trial, untried); return nil })
	case !idle && m.endTrial != nil && time.Since(m.firstShardAt) > m.probation():
		m.endTrial()
	}
	if own.newcomer && age > m.probation() {
		m.renew(ctx) // With a long TTL, the first regular renewal would come too late.
	}
}

// warnOfCrashLoop warns once for each period in which new workers keep dying.
func (w *worker) warnOfCrashLoop(members []member) {
	dead := count.Func(members, func(m member) bool { return m.newcomer && w.outlivedProbation(m) && w.overdue(m) })
	if dead > 1 && !w.crashLoop {
		w.opts.Logger.Warn("several workers have fallen silent soon after they joined the shard group; look for one in a crash loop", "workers", dead)
	}
	w.crashLoop = dead > 1 || dead > 0 && w.crashLoop
}

// search tries the shards of others in random order, until it has taken the missing number.
func (m *membership) search(ctx context.Context, missing int) error {
	options := &holdfast.MutexOptions{TTL: m.opts.TTL, Margin: m.opts.Margin, NoHandoff: true}
	for _, i := range rand.Perm(m.shards) {
		if missing <= 0 {
			break
		}
		if m.tasks.find(i) != nil {
			continue
		}
		failed := m.failures.of(i)
		if time.Now().Before(failed.retryAt) {
			continue
		}
		lease, err := m.locks.Mutex(fmt.Sprintf("%s/%d", m.name, i), options).TryLock(ctx)
		if errors.Is(err, holdfast.ErrHeld) {
			continue
		}
		if err != nil {
			return err
		}
		if missing--; failed.count == 0 {
			m.progressAt = time.Now()
		}
		m.firstShardAt = cmp.Or(m.firstShardAt, time.Now())
		t := m.tasks.add(ctx, i, lease)
		m.calls.Go(func() error { return m.attempt(ctx, t) })
	}
	m.searchedAt = time.Now()
	return nil
}
