package postgresstore

import (
	"maps"
	"sync"
	"time"
)

// While another session keeps an old snapshot, the server removes no dead rows. A read of a queue
// would then visit every ticket since, and one of a semaphore every hold. So a client that keeps
// reading a name scans its rows in full only now and then, and otherwise skips the old ones.

const (
	firstReads   = 16 // of a name, which are all full scans
	scanInterval = 10 * time.Second
	// arrivalMargin allows for tickets that are committed in another order than they are numbered.
	arrivalMargin = 64
)

// A bookmark is what a client remembers between its reads of one name.
type bookmark struct {
	reads         int
	read, scanned time.Time // the latest read, and the latest full scan

	from int64 // the arrival from which to read a queue
	seen int64 // the latest arrival that was read since the scan
}

// recordRead reports whether the name is read often, and whether a full scan is overdue.
func (b *bookmark) recordRead(now time.Time) (frequent, overdue bool) {
	b.reads, b.read = min(b.reads+1, firstReads), now
	return b.reads == firstReads, now.Sub(b.scanned) > scanInterval
}

type bookmarks struct {
	mu     sync.Mutex
	byName map[string]*bookmark
	swept  time.Time
}

// update calls f with the bookmark of each name.
func (bs *bookmarks) update(names []string, f func(i int, b *bookmark, now time.Time)) {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	now := time.Now()
	if bs.byName == nil {
		bs.byName = make(map[string]*bookmark)
	}
	if now.Sub(bs.swept) > scanInterval {
		bs.swept = now
		maps.DeleteFunc(bs.byName, func(_ string, b *bookmark) bool { return now.Sub(b.read) > scanInterval })
	}
	for i, name := range names {
		if bs.byName[name] == nil {
			bs.byName[name] = new(bookmark)
		}
		f(i, bs.byName[name], now)
	}
}
