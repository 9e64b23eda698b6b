package cron

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

const maxReads = 4

// A reader reads the records of all jobs, and logs the start and the end of an outage.
type reader struct {
	store Store
	log   func(output.Event)
	reads semaphore

	mu      sync.Mutex // guards the fields below
	failure error      // nil unless the store is down
	changed time.Time  // when it last failed, or came back
}

func newReader(s Store, log func(output.Event)) *reader {
	return &reader{store: s, log: log, reads: make(semaphore, maxReads)}
}

// record returns the zero Record for a job that has never run.
func (r *reader) record(ctx context.Context, name string) (holdfast.Record, error) {
	asked := time.Now()
	if !r.reads.acquire(ctx) {
		return holdfast.Record{}, ctx.Err()
	}
	defer r.reads.release()
	if changed, err := r.state(); err != nil && changed.After(asked) { // Do not wait for one timeout per job.
		return holdfast.Record{}, err
	}
	rec, err := r.store.Record(ctx, name)
	switch {
	case err == nil || errors.Is(err, holdfast.ErrNotHeld):
		r.setState(nil)
		return rec, nil
	case ctx.Err() == nil && errors.Is(err, holdfast.ErrUnavailable):
		r.setState(err)
	}
	return rec, err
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
