package record

import (
	"context"
	"iter"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// PollInterval is the longest time between two reads of a watched record. It bounds the
	// delay after a lost notification.
	PollInterval = 5 * time.Second

	// minReadInterval lets one read serve a burst of changes or of new followers.
	minReadInterval = 10 * time.Millisecond
)

// Source says how to watch one record.
type Source struct {
	Kind Kind
	Name string

	// Read makes one attempt to read the record. If staleIn is positive, the result may change
	// after that time without a notification.
	Read func(ctx context.Context) (r Record, staleIn time.Duration, err error)

	// Wait returns once the record may have changed.
	Wait func(ctx context.Context, r Record) error
}

// watchSet has one watch for each record that the client follows, however many goroutines
// follow it.
type watchSet struct {
	mu  sync.Mutex // guards all, and the fields of the watches
	all map[watchKey]*watch
}

type watchKey struct {
	kind Kind
	name string
}

type watch struct {
	followers int
	stop      context.CancelFunc
	next      *reading           // has not started yet
	endWait   context.CancelFunc // starts next early
}

// reading is the result of one read. Its fields may be used once done is closed.
type reading struct {
	done   chan struct{}
	record Record
	err    error
	next   *reading
}

func newReading() *reading { return &reading{done: make(chan struct{})} }

// Follow yields the record as read after the start of the iteration, and again after each
// change and each poll. A slow caller skips to the latest state. The iteration ends with an
// error when ctx is done, the client is closed, or reads have failed for patience.
func (s *Store) Follow(ctx context.Context, src Source, patience time.Duration) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		w, r := s.join(src)
		if w == nil {
			yield(Record{}, driver.ErrClosed)
			return
		}
		defer s.leave(src, w)
		var failure error
		for failingSince := time.Now(); ; r = r.next {
			select {
			case <-r.done:
			case <-ctx.Done():
				err := lockerr.FromContext(ctx)
				if failure != nil {
					err = lockerr.WithContextError(failure, ctx.Err())
				}
				yield(Record{}, err)
				return
			}
			for r.next != nil && task.IsClosed(r.next.done) {
				r = r.next
			}
			if failure == nil {
				failingSince = time.Now()
			}
			if failure = r.err; failure == nil {
				if !yield(r.record, nil) {
					return
				}
			} else if err := s.engine.GiveUp(failure, failingSince, patience); err != nil {
				yield(Record{}, err)
				return
			}
		}
	}
}

// join returns the watch of src and its next reading, or nil if the client is closed.
func (s *Store) join(src Source) (*watch, *reading) {
	ws, key := &s.watches, watchKey{src.Kind, src.Name}
	ws.mu.Lock()
	defer ws.mu.Unlock()
	w := ws.all[key]
	if w == nil {
		ctx, stop := context.WithCancel(context.Background())
		w = &watch{stop: stop, next: newReading(), endWait: func() {}}
		started := s.engine.GoUntilClose(func(open context.Context) {
			defer context.AfterFunc(open, stop)()
			s.run(ctx, src, w)
		})
		if !started {
			stop()
			return nil, nil
		}
		ws.all[key] = w
	}
	w.followers++
	w.endWait()
	return w, w.next
}

func (s *Store) leave(src Source, w *watch) {
	s.watches.mu.Lock()
	defer s.watches.mu.Unlock()
	if w.followers--; w.followers == 0 {
		w.stop()
		delete(s.watches.all, watchKey{src.Kind, src.Name})
	}
}

// run reads the record and waits for a change, until ctx is done.
func (s *Store) run(ctx context.Context, src Source, w *watch) {
	for failures := 0; ; {
		waitCtx, endWait := context.WithCancel(ctx)
		s.watches.mu.Lock()
		r := w.next
		r.next = newReading()
		w.next, w.endWait = r.next, endWait
		s.watches.mu.Unlock()

		pause := time.Now().Add(minReadInterval)
		var staleIn time.Duration
		if r.record, staleIn, r.err = src.Read(ctx); ctx.Err() != nil {
			// Any followers that remain have seen the client close.
			r.next.err = driver.ErrClosed
			close(r.next.done)
			r.err = driver.ErrClosed
			close(r.done)
			endWait()
			return
		}
		close(r.done)
		if r.err == nil && await(waitCtx, src, r.record, staleIn) {
			failures = 0
		} else {
			failures++
			pause = time.Now().Add(backoff.Delay(failures))
		}
		endWait()
		backoff.Sleep(ctx, time.Until(pause))
	}
}

// await waits until r should be read again. It returns false if the wait failed.
func await(ctx context.Context, src Source, r Record, staleIn time.Duration) bool {
	if staleIn <= 0 || staleIn > PollInterval {
		staleIn = PollInterval
	}
	ctx, cancel := context.WithTimeout(ctx, staleIn)
	defer cancel()
	return ctx.Err() != nil || src.Wait(ctx, r) == nil || ctx.Err() != nil
}
