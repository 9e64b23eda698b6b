package cron

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/sema"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

const maxReads = 4

// A reader reads the records of all jobs, and logs the start and the end of an outage.
type reader struct {
	client func() (*holdfast.Client, error)
	log    func(output.Event)
	reads  sema.Semaphore

	mu      sync.Mutex // guards the fields below
	failure error      // nil unless the store is down
	changed time.Time  // when it last failed, or came back
}

func newReader(client func() (*holdfast.Client, error), log func(output.Event)) *reader {
	return &reader{client: client, log: log, reads: make(sema.Semaphore, maxReads)}
}

// record returns the record of a job's ticks, which is zero if none has run.
func (r *reader) record(ctx context.Context, name string) (holdfast.Record, error) {
	return read(ctx, r, func(c *holdfast.Client) (holdfast.Record, error) { return c.Job(name).Ticks(ctx) }, true)
}

// jobState does not count a failure as an outage, because the jobs can run without their states.
func (r *reader) jobState(ctx context.Context, name string) (holdfast.JobState, error) {
	return read(ctx, r, func(c *holdfast.Client) (holdfast.JobState, error) { return c.Job(name).State(ctx) }, false)
}

func read[T any](ctx context.Context, r *reader, get func(*holdfast.Client) (T, error), showsOutage bool) (result T, _ error) {
	asked := time.Now()
	if !r.reads.Acquire(ctx) {
		return result, ctx.Err()
	}
	defer r.reads.Release()
	if changed, err := r.state(); err != nil && changed.After(asked) { // Do not wait for one timeout per job.
		return result, err
	}
	c, err := r.client()
	if err == nil {
		result, err = get(c)
	}
	if err = asOutage(err); showsOutage && (err == nil || ctx.Err() == nil && errors.Is(err, holdfast.ErrUnavailable)) {
		r.setState(err)
	}
	return result, err
}

// asOutage makes a refusal that will pass match ErrUnavailable.
func asOutage(err error) error {
	if errors.Is(err, driver.ErrTemporary) {
		return lockerr.Matching(err, holdfast.ErrUnavailable)
	}
	return err
}

// isRefusal reports whether the store has rejected a request for good.
func isRefusal(err error) bool {
	return errors.Is(err, holdfast.ErrRefused) && !errors.Is(err, driver.ErrTemporary)
}

func (r *reader) state() (changed time.Time, failure error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed, r.failure
}

func (r *reader) setState(failure error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case failure == nil && r.failure == nil:
		return
	case failure == nil:
		r.log(output.Event{Event: "store_up", Message: "the store is reachable again"})
	case r.failure == nil:
		r.log(output.Event{Event: "store_down", Message: fmt.Sprintf("no job can start until the store is reachable: %v", failure)})
	}
	r.failure, r.changed = failure, time.Now()
}
