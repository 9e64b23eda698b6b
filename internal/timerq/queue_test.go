package timerq

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/internal/clock"
)

// A countedQueue counts its goroutines, and how often they read the clock.
type countedQueue struct {
	*Queue[int]
	started, running, looks atomic.Int32
	due                     chan time.Time
}

func newCountedQueue(t *testing.T) *countedQueue {
	q := &countedQueue{due: make(chan time.Time, 1)}
	source := clock.SuspendSource
	defer func() { clock.SuspendSource = source }()
	clock.SuspendSource = func(time.Time) time.Duration { q.looks.Add(1); return 0 }
	q.Queue = New(clock.SuspendAware(), func(f func(context.Context)) bool {
		q.started.Add(1)
		q.running.Add(1)
		go func() {
			defer q.running.Add(-1)
			f(t.Context())
		}()
		return true
	}, func([]int) { q.due <- time.Now() })
	return q
}

func TestGoroutineEndsWithTheLastEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, e := newCountedQueue(t), new(Entry[int])
		for _, kept := range []time.Duration{time.Millisecond, time.Hour} {
			q.Set(e, time.Now().Add(24*time.Hour), 0)
			time.Sleep(kept)
			q.Remove(e)
			time.Sleep(2 * linger)
			if synctest.Wait(); q.running.Load() != 0 {
				t.Errorf("the goroutine remains after an entry was removed at the age of %v", kept)
			}
		}
	})
}

func TestEntryIsDueOnTimeAfterAnyPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, e := newCountedQueue(t), new(Entry[int])
		for pause := time.Second; pause < 3*linger; pause += time.Second {
			at := time.Now().Add(time.Second)
			q.Set(e, at, 0)
			if got := <-q.due; !got.Equal(at) {
				t.Errorf("the entry was %v late", got.Sub(at))
			}
			time.Sleep(pause)
		}
	})
}

func TestBusyQueueRarelyWakes(t *testing.T) {
	for _, timeout := range []time.Duration{3 * time.Second, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			q, e := newCountedQueue(t), new(Entry[int])
			for range 1000 {
				q.Set(e, time.Now().Add(timeout), 0)
				time.Sleep(10 * time.Millisecond)
				q.Remove(e)
			}
			if q.started.Load() != 1 || q.looks.Load() > 10 {
				t.Errorf("entries for %v took %d goroutines and %d wake-ups", timeout, q.started.Load(), q.looks.Load())
			}
		})
	}
}
