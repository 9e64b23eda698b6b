package snapshot

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"
)

// The limits for the queues of one snapshot, each of which takes a request.
const (
	maxQueues    = 250
	queueReaders = 8
	queueTime    = slowRead / 2
)

// The times after which a wait counts as a problem. A waiter for a job may be a stand-by.
const (
	longWait       = time.Minute
	longWaitForJob = time.Hour
)

// readQueues sets the Queue of the locks that may have waiters. The oldest holds that are known to
// have some come first, because they are the most likely to keep somebody waiting.
func (r *Reader) readQueues(ctx context.Context, s *Snapshot) {
	contended := slices.DeleteFunc(slices.Clone(s.Locks), func(l *Lock) bool { return !l.MayHaveWaiters() })
	slices.SortStableFunc(contended, func(a, b *Lock) int {
		return cmp.Or(cmp.Compare(min(b.Waiters, 1), min(a.Waiters, 1)), cmp.Compare(b.blockingAge(), a.blockingAge()))
	})

	ctx, cancel := context.WithTimeout(ctx, queueTime)
	defer cancel()
	var readers sync.WaitGroup
	for first := range min(len(contended), queueReaders) {
		readers.Go(func() {
			for i := first; i < min(len(contended), maxQueues) && ctx.Err() == nil; i += queueReaders {
				l := contended[i]
				queue, err := r.client.Waiters(ctx, l.Name)
				l.Queue, l.queueRead = queue, err == nil // the lock's page tries again, and shows the error
			}
		})
	}
	readers.Wait()
	for _, l := range contended {
		if !l.queueRead && l.Waiters > 0 {
			s.UnreadQueues++
		}
		l.LongWaitSince = l.findLongWait()
	}
}

// blockingAge is like age, but 0 for leaders and jobs, whose stand-bys are meant to wait.
func (l *Lock) blockingAge() time.Duration {
	if l.HeldForRecord() {
		return 0
	}
	return l.age()
}

// patience returns the time after which a wait for the lock is a problem.
func (l *Lock) patience() time.Duration {
	if l.Kind() == "once" {
		return longWaitForJob
	}
	return longWait
}

func (l *Lock) findLongWait() time.Time {
	since := l.oldestWait()
	if l.Kind() == "election" || l.ReadAt.Sub(since) < l.patience() {
		return time.Time{}
	}
	return since
}

// oldestWait returns the start of the longest wait in Queue, or zero if none is known.
func (l *Lock) oldestWait() (since time.Time) {
	for _, w := range l.Queue {
		if !w.Since.IsZero() && (since.IsZero() || w.Since.Before(since)) {
			since = w.Since
		}
	}
	return since
}
