package zkstore

import (
	"context"
	"path"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
)

// watchDelay is how long a hold lasts before its node is watched. Short holds save that
// request.
const watchDelay = 100 * time.Millisecond

type entryKey struct{ dir, owner string }

// entryKeyOf returns the entry that a node belongs to, and its permits if the lock is a semaphore.
// The owner is empty for another library's node.
func entryKeyOf(nodePath string) (key entryKey, permits int) {
	dir, node := path.Dir(nodePath), path.Base(nodePath)
	if t := parseSemaphoreNode(path.Base(dir), node); t.capacity > 0 {
		return entryKey{path.Dir(dir), t.owner}, t.permits
	}
	return entryKey{dir, ownerOf(node)}, 0
}

// An entry is the store's state for one owner of one lock. It exists for as long as the
// current session may have nodes for that owner.
type entry struct {
	entryKey
	name    string
	permits int // 0 unless the lock is a semaphore

	// sem is held during the entry's requests, even after their caller has given up. It
	// guards the fields up to the next blank line.
	sem         chan struct{}
	ticket      ticket
	token       int64      // the zxid that created the ticket or the permits; 0 until it is known
	created     serverTime // set together with token
	parent      parent
	unsure      bool          // a write had no reply, so the entry's nodes must be looked up
	marked      bool          // the entry has a marker, or may have one if unsure is set
	waited      bool          // the twin's mtime is not yet the time of the grant
	kindChecked bool          // see checkNoLock
	position    queuePosition // of a semaphore's ticket
	restUntil   time.Time
	announced   string // the owner of the marker that announceRest has last written for

	// Store.mu guards the other fields.
	timer    *time.Timer
	deadline time.Time // when the store deletes the ticket, unless Wait is running
	waiting  int
	granted  bool
	released bool
	loss     error // driver.ErrGone or driver.ErrRevoked
	watchAt  time.Time
	watched  *conn
	replaced string // the path of the node that a downgrade deletes, which is no loss
}

func newEntry(key entryKey, name string, permits int) *entry {
	return &entry{entryKey: key, name: name, permits: permits, sem: make(chan struct{}, 1)}
}

// A serverTime is a reading of the leader's clock, and the local time of its arrival.
type serverTime struct {
	millis   int64
	received time.Time
}

// now returns a time that the leader's clock has reached.
func (t serverTime) now() time.Time { return time.UnixMilli(t.millis).Add(time.Since(t.received)) }

func (e *entry) expiredLocked() bool {
	return e.loss == driver.ErrGone || e.waiting == 0 && !time.Now().Before(e.deadline)
}

func (e *entry) endedLocked() bool { return e.released || e.expiredLocked() }

// holdErrorLocked returns nil if the entry is a valid hold. The entry may be nil.
func (e *entry) holdErrorLocked() error {
	if e == nil || !e.granted || e.endedLocked() {
		return driver.ErrGone
	}
	return e.loss
}

func (e *entry) needsWatchLocked(c *conn) bool {
	return e.granted && e.watched != c && e.loss == nil && !e.endedLocked()
}

// prolongLocked moves the deadline to at least ttl from now.
func (e *entry) prolongLocked(ttl time.Duration) {
	e.deadline = clock.Later(e.deadline, time.Now().Add(ttl))
}

// scheduleLocked sets the timer to the entry's next task. Store.maintain picks up the
// tasks that are overdue.
func (e *entry) scheduleLocked() {
	at := e.deadline
	if time.Now().Before(e.watchAt) {
		at = clock.Earlier(at, e.watchAt)
	}
	if d := time.Until(at); d > 0 {
		e.timer.Reset(d)
	}
}

// entryFor returns the entry for a request, and whether it can still be used.
func (s *Store) entryFor(ctx context.Context, c *conn, r driver.Request) (e *entry, usable bool, err error) {
	key := entryKey{s.lockPath(r.Name), r.Owner}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !c.Alive() {
		return nil, false, zk.ErrConnectionClosed // the entries may belong to a new session
	}
	if err := ctx.Err(); err != nil {
		return nil, false, err // the owner's next request may already have run
	}
	if e = s.entries[key]; e == nil {
		e = newEntry(key, r.Name, r.Permits)
		if s.size > 0 && s.size+e.size() > maxSessionBytes {
			return nil, false, errSessionFull
		}
		s.addLocked(e, r.TTL)
	} else if e.endedLocked() {
		return e, false, nil
	} else if e.loss == nil {
		e.prolongLocked(r.TTL)
	}
	return e, true, nil
}

func (s *Store) find(name, owner string) *entry {
	key := entryKey{s.lockPath(name), owner}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.entries[key]
}

func (s *Store) addLocked(e *entry, ttl time.Duration) {
	s.size += e.size()
	e.prolongLocked(ttl)
	e.timer = time.AfterFunc(ttl, func() { s.onTimer(e) })
	s.entries[e.entryKey] = e
}

func (s *Store) removeLocked(e *entry) {
	e.timer.Stop()
	e.loss = driver.ErrGone
	if s.entries[e.entryKey] == e {
		delete(s.entries, e.entryKey)
		s.size -= e.size()
	}
}

// withSem runs f after the entry's earlier requests have ended. It returns
// driver.ErrGone if the entry has been removed.
func (s *Store) withSem(ctx context.Context, e *entry, f func() error) error {
	select {
	case e.sem <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-e.sem }()
	s.mu.Lock()
	removed := s.entries[e.entryKey] != e
	s.mu.Unlock()
	if removed {
		return driver.ErrGone
	}
	return f()
}

func (s *Store) onTimer(e *entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tasks.Stopped() || s.entries[e.entryKey] != e {
		return
	}
	e.scheduleLocked()
	if c := s.conn; c.Alive() && e.dueLocked(c) {
		s.tasks.Go(func() { s.tend(c, e) })
	}
}

func (e *entry) dueLocked(c *conn) bool {
	return e.expiredLocked() || e.needsWatchLocked(c) && !time.Now().Before(e.watchAt)
}

func (s *Store) dueEntries(c *conn) (due []*entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.entries {
		if e.dueLocked(c) {
			due = append(due, e)
		}
	}
	return due
}

// tend deletes the nodes of an expired entry, or watches a hold. After an error, the
// entry is still due.
func (s *Store) tend(c *conn, e *entry) {
	_ = s.withSem(c.Context(), e, func() error {
		s.mu.Lock()
		expired := e.expiredLocked()
		s.mu.Unlock()
		if !expired {
			return s.watchHold(c, e)
		}
		_, err := s.deleteEntry(c, e)
		return err
	})
}
