package snapshot

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
)

// callerGap is how long a hold may be without waiters before its earlier ones are forgotten.
const callerGap = 3 * time.Minute

// maxWatched limits the locks that are looked up between two listings of an idle reader.
const maxWatched = 16

// A blockade is the time in which one hold has had waiters, whoever they were.
type blockade struct {
	hold        holdID
	seen        time.Time // when the hold was first read
	first, last time.Time // of its waiters; zero if it has had none lately
}

// blockades has a blockade for each held lock, by name. Only the goroutine that reads the store uses it.
type blockades map[string]blockade

// update sets BlockingSince and BlockingUntil of the locks of s, and returns their blockades.
func (all blockades) update(s *Snapshot) blockades {
	if s.RecordsErr != nil { // A leader would pass for any other holder.
		return all
	}
	current := make(blockades)
	for _, l := range s.Locks {
		if !l.mayBlock() {
			continue
		}
		b := all[l.Name].extend(l)
		if current[l.Name] = b; b.last.Sub(b.first) >= l.patience() {
			l.BlockingSince, l.BlockingUntil = b.first, b.last
		}
	}
	return current
}

// extend returns b with what a later read of its lock has found.
func (b blockade) extend(l *Lock) blockade {
	h := l.blocker()
	if b.hold != idOf(h) {
		b = blockade{hold: idOf(h), seen: l.ReadAt}
	}
	if l.ReadAt.Sub(b.last) > callerGap {
		b.first, b.last = time.Time{}, time.Time{}
	}
	if l.Waiters <= 0 && len(l.Queue) == 0 {
		return b
	}
	b.first, b.last = cmp.Or(b.first, l.ReadAt), l.ReadAt
	if since := l.oldestWait(); !since.IsZero() && since.Before(b.first) {
		b.first = since
	}
	if began := cmp.Or(h.Since, b.seen); b.first.Before(began) { // Until then, they waited for another hold.
		b.first = began
	}
	return b
}

// mayBlock reports whether somebody works under the lock, and is not meant to have stand-bys.
func (l *Lock) mayBlock() bool {
	return len(l.Holds) > 0 && !l.Holds[0].Resting && l.Kind() != "election"
}

// blocker returns the hold that lasts for as long as the lock does not change hands. Any reader
// keeps a writer out, but a semaphore serves its callers as long as it has new holders.
func (l *Lock) blocker() holdfast.Holder {
	byToken := func(a, b holdfast.Holder) int { return cmp.Compare(a.Token, b.Token) }
	if l.Holds[0].Kind == "permit" {
		return slices.MaxFunc(l.Holds, byToken)
	}
	return slices.MinFunc(l.Holds, byToken)
}

// watch looks up the locks of s that are the most likely to be stuck, because the rare listings of
// an idle reader miss short waits. A failed lookup is one more that has missed them.
func (all blockades) watch(ctx context.Context, s *Snapshot, lookUp func(context.Context, string) ([]holdfast.Holder, error)) {
	ctx, cancel := context.WithTimeout(ctx, queueTime)
	defer cancel()
	for _, l := range all.suspects(s) {
		if holds, err := lookUp(ctx, l.Name); err == nil && len(holds) > 0 {
			all[l.Name] = all[l.Name].extend(newLock(l.Name, holds, nil, time.Now()))
		}
	}
}

// suspects returns locks whose holds have outlasted a listing. Those that have had waiters come first,
// and then the newest, because old holds without waiters are probably meant to last.
func (all blockades) suspects(s *Snapshot) []*Lock {
	lasting := slices.DeleteFunc(slices.Clone(s.Locks), func(l *Lock) bool {
		b, held := all[l.Name]
		return !held || !b.seen.Before(s.ReadAt)
	})
	slices.SortStableFunc(lasting, func(x, y *Lock) int {
		a, b := all[x.Name], all[y.Name]
		return cmp.Or(b.last.Compare(a.last), b.seen.Compare(a.seen))
	})
	return lasting[:min(len(lasting), maxWatched)]
}
