package shard

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
)

// These times are in intervals.
const (
	offerTime  = 3  // within which all other workers search for free shards
	healthyRun = 32 // after which a shard's earlier failures are forgotten
)

// offerAfter is the number of failures in a row after which a worker offers a shard to the others.
// It does so only once, because a successful offer moves another shard in exchange.
const offerAfter = 3

// attempt serves a shard and deals with its failure. The membership ends with ctx, or with an error.
func (w *worker) attempt(ctx context.Context, t *task) error {
	err := w.serve(t)
	if err == nil {
		w.tasks.remove(t)
		return nil
	}
	if !w.opts.Retry {
		w.tasks.remove(t)
		return fmt.Errorf("shard %d: %w", t.shard, err)
	}
	count, backoff := w.failures.add(t.shard, w.opts.Interval)
	w.tasks.remove(t) // A search now finds the backoff instead.
	w.opts.Logger.Warn("the shard's function has failed, and will be retried",
		"shard", t.shard, "error", err, "failures", count, "backoff", backoff)
	// The fault may be this worker's, and the others do not search while their shares are complete.
	if count == offerAfter && w.offering.CompareAndSwap(false, true) {
		defer w.offering.Store(false)
		ctx, cancel := context.WithTimeout(ctx, offerTime*w.opts.Interval)
		defer cancel()
		w.post(ctx, aside)
	}
	return nil
}

// serve calls the function until the task ends or fails, and only then unlocks the shard.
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
		log.Debug("shard released")
	}()
	for alive := t.ctx.Err() == nil; alive; alive = w.pause(t.ctx) {
		start := time.Now()
		err := w.fn(t.ctx, t.shard, t.lease)
		if err == nil && t.ctx.Err() == nil || time.Since(start) > healthyRun*w.opts.Interval {
			w.failures.forget(t.shard)
		}
		if err != nil && t.ctx.Err() == nil {
			return err
		}
	}
	return nil
}
