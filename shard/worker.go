package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A worker is one call of Run.
type worker struct {
	*Group
	fn Func

	failing    bool      // the latest request has failed
	share      int       // as last computed
	progressAt time.Time // when the share last changed, grew or was complete
	searchedAt time.Time
}

// join takes part in the group until the permit ends. It returns nil if it should be called again.
func (w *worker) join(ctx context.Context) error {
	// A stand-by polls, because a waiting call would look like a problem to operators.
	permit, err := w.locks.Semaphore(w.name, w.shards, &holdfast.SemaphoreOptions{TTL: w.opts.TTL, Margin: w.opts.Margin}).TryAcquire(ctx, 1)
	if limit, ok := errors.AsType[*holdfast.LimitError](err); ok {
		return countError{limit}
	}
	if err != nil {
		return w.tolerate(ctx, err)
	}
	// The permit goes last, so that the others' shares grow only when the shards are free.
	defer permit.Unlock()
	w.share = 0
	calls, member := errgroup.WithContext(permit.Bind(ctx))
	calls.Go(func() (err error) {
		// The first pause lets workers that start together see each other.
		for err == nil && w.pause(member) {
			err = w.tolerate(member, w.balance(member, permit, calls))
		}
		return err
	})
	if err := calls.Wait(); err != nil || ctx.Err() != nil {
		return err
	}
	if err = permit.Check(); !errors.Is(err, holdfast.ErrLost) {
		return err
	}
	w.opts.Logger.Warn("the worker has lost its place in the shard group, and will join again", "error", err)
	return nil
}

// tolerate returns err if it is permanent. Otherwise it logs the first error of an outage.
func (w *worker) tolerate(ctx context.Context, err error) error {
	switch {
	case err == nil, errors.Is(err, holdfast.ErrHeld), ctx.Err() != nil:
		w.failing = false
	case lockerr.IsPermanent(err):
		return err
	case !w.failing:
		w.failing = true
		w.opts.Logger.Warn("a request of the shard group has failed, and will be retried", "error", err)
	}
	return nil
}

// balance gives up or takes shards until the worker has its share.
func (w *worker) balance(ctx context.Context, permit *holdfast.Lease, calls *errgroup.Group) error {
	members, err := w.locks.HoldersOf(ctx, w.name)
	slices.SortFunc(members, func(a, b holdfast.Holder) int { return cmp.Compare(a.Token, b.Token) })
	own := permit.Fingerprint()
	rank := slices.IndexFunc(members, func(h holdfast.Holder) bool { return h.Fingerprint == own })
	if err != nil || rank < 0 {
		return err
	}
	if share := shareOf(w.shards, len(members), rank); share != w.share || w.tasks.len() >= share {
		w.share, w.progressAt = share, time.Now()
	}
	w.tasks.stopBeyond(w.share)
	// The shards of a dead worker are free within a TTL. After that, a search is unlikely to succeed.
	if time.Since(w.progressAt) > w.opts.TTL+4*w.opts.Interval && time.Since(w.searchedAt) < 8*w.opts.Interval {
		return nil
	}
	return w.search(ctx, calls)
}

// shareOf returns the number of shards for the member with the given rank, which is 0 for the oldest.
// A join raises no share and a departure lowers none, so only the necessary shards move.
func shareOf(shards, members, rank int) int { return (shards - rank + members - 1) / members }

// search tries the shards of others in random order, until the share is complete.
func (w *worker) search(ctx context.Context, calls *errgroup.Group) error {
	options := &holdfast.MutexOptions{TTL: w.opts.TTL, Margin: w.opts.Margin, NoHandoff: true}
	for _, i := range rand.Perm(w.shards) {
		if w.tasks.len() >= w.share {
			break
		}
		if w.tasks.find(i) != nil {
			continue
		}
		lease, err := w.locks.Mutex(fmt.Sprintf("%s/%d", w.name, i), options).TryLock(ctx)
		if errors.Is(err, holdfast.ErrHeld) {
			continue
		}
		if err != nil {
			return err
		}
		w.progressAt = time.Now()
		t := w.tasks.add(ctx, i, lease)
		calls.Go(func() error { return w.serve(t) })
	}
	w.searchedAt = time.Now()
	return nil
}

// serve calls the function until the task ends, and only then unlocks the shard.
func (w *worker) serve(t *task) (err error) {
	log := w.opts.Logger.With("shard", t.shard)
	log.Debug("shard acquired", "token", t.lease.Token())
	returned := make(chan struct{})
	context.AfterFunc(t.ctx, func() {
		select {
		case <-returned:
		case <-time.After(w.opts.TTL):
			log.Warn("the shard's function ignores the end of its context, so the shard cannot move")
		}
	})
	defer func() {
		close(returned)
		t.stop()
		if loss := t.lease.Unlock(); errors.Is(loss, holdfast.ErrLost) {
			log.Warn("shard lost", "error", loss)
			err = nil // A fenced resource may have told the function first.
		}
		w.tasks.remove(t)
		log.Debug("shard released")
	}()
	for alive := t.ctx.Err() == nil; alive; alive = w.pause(t.ctx) {
		// Such an error ends Run. Otherwise a broken worker would take the same shard back forever.
		if err := w.fn(t.ctx, t.shard, t.lease); err != nil && t.ctx.Err() == nil {
			return fmt.Errorf("shard %d: %w", t.shard, err)
		}
	}
	return nil
}
