// Package timerq serves many timers with one heap and one goroutine.
package timerq

import (
	"container/heap"
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/task"
)

// Never is a duration that does not elapse.
const Never = time.Duration(1<<63 - 1)

// linger is the longest time for which the goroutine of an empty Queue sleeps.
const linger = 10 * time.Second

// A StartFunc runs f in a new goroutine and reports whether it did. Its owner stops
// the goroutine by canceling the context.
type StartFunc func(f func(context.Context)) bool

// Queue passes the values of its entries to a function when they are due. Its
// goroutine starts with the first entry, and ends soon after the last one is gone.
type Queue[T any] struct {
	clock  clock.Clock
	origin time.Time
	onDue  func([]T)
	start  StartFunc
	wake   chan struct{} // capacity 1

	mu       sync.Mutex // guards the fields below and the entries
	entries  entryHeap[T]
	running  bool
	used     bool          // an entry was set since the goroutine last went to sleep
	distant  bool          // the goroutine sleeps for longer than linger
	nextWake time.Time     // zero while onDue runs
	poll     time.Duration // the shortest poll interval requested, or 0
}

// Entry is an item in a Queue. Callers embed it to avoid an allocation.
type Entry[T any] struct {
	Value T

	at    time.Duration // since Queue.origin; cheaper to store and compare than a time.Time
	index int           // position in the heap plus one; 0 if not queued
}

// New returns a Queue whose times are on c. The queue's goroutine calls onDue, which
// must not block.
func New[T any](c clock.Clock, start StartFunc, onDue func([]T)) *Queue[T] {
	return &Queue[T]{clock: c, origin: time.Now(), onDue: onDue, start: start, wake: make(chan struct{}, 1)}
}

// Set schedules or reschedules e. Runtime timers stop during a suspend, so if poll is
// positive the queue also reads its clock at least that often.
func (q *Queue[T]) Set(e *Entry[T], at time.Time, poll time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	e.at = at.Sub(q.origin)
	if e.index == 0 {
		heap.Push(&q.entries, e)
	} else {
		heap.Fix(&q.entries, e.index-1)
	}
	q.used = true
	shorterPoll := poll > 0 && (q.poll == 0 || poll < q.poll)
	if shorterPoll {
		q.poll = poll
	}
	if !q.running {
		q.running = q.start(q.run)
	} else if !q.nextWake.IsZero() && (shorterPoll || at.Before(q.nextWake)) {
		task.Signal(q.wake)
	}
}

// Remove removes e and reports whether it was queued. It leaves a short timer running,
// because one needless wake-up is cheaper than one now and another for the next entry.
func (q *Queue[T]) Remove(e *Entry[T]) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if e.index == 0 {
		return false
	}
	heap.Remove(&q.entries, e.index-1)
	if q.distant && len(q.entries) == 0 {
		q.distant = false
		task.Signal(q.wake)
	}
	return true
}

// PopUntil removes the entries that are due by t and returns their values.
func (q *Queue[T]) PopUntil(t time.Time) []T {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.popUntilLocked(t)
}

func (q *Queue[T]) popUntilLocked(t time.Time) (values []T) {
	for until := t.Sub(q.origin); len(q.entries) > 0 && q.entries[0].at <= until; {
		values = append(values, heap.Pop(&q.entries).(*Entry[T]).Value)
	}
	return values
}

func (q *Queue[T]) run(ctx context.Context) {
	timer := time.NewTimer(Never)
	defer timer.Stop()
	for {
		values, sleep := q.next()
		if len(values) > 0 {
			q.onDue(values)
			continue
		}
		if sleep == 0 {
			return
		}
		timer.Reset(sleep)
		select {
		case <-ctx.Done():
			return
		case <-q.wake:
		case <-timer.C:
		}
	}
}

// next returns the values that are due or, if there are none, how long to sleep. If it
// returns neither, the goroutine must end.
func (q *Queue[T]) next() ([]T, time.Duration) {
	now := q.clock.Now()
	q.mu.Lock()
	defer q.mu.Unlock()
	values := q.popUntilLocked(now)
	if len(values) > 0 {
		q.nextWake = time.Time{}
		return values, 0
	}
	sleep := Never
	if len(q.entries) > 0 {
		sleep = max(q.origin.Add(q.entries[0].at).Sub(now), 1)
	} else {
		q.poll = 0
		if !q.used {
			q.running = false
			return nil, 0
		}
	}
	if q.poll > 0 {
		sleep = min(sleep, q.poll)
	}
	if q.used { // Remove then has no reason to wake a busy queue.
		sleep, q.used = min(sleep, linger), false
	}
	q.nextWake, q.distant = now.Add(sleep), sleep > linger
	return nil, sleep
}

// entryHeap implements heap.Interface, ordered by time.
type entryHeap[T any] []*Entry[T]

func (h entryHeap[T]) Len() int           { return len(h) }
func (h entryHeap[T]) Less(i, j int) bool { return h[i].at < h[j].at }

func (h entryHeap[T]) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i+1, j+1
}

func (h *entryHeap[T]) Push(x any) {
	e := x.(*Entry[T])
	*h = append(*h, e)
	e.index = len(*h)
}

func (h *entryHeap[T]) Pop() any {
	old := *h
	e := old[len(old)-1]
	old[len(old)-1] = nil
	*h = old[:len(old)-1]
	e.index = 0
	return e
}
