package zkstore

import (
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A callCount counts the calls of a Store. A call begins before it takes the connection.
type callCount struct{ begun, ended atomic.Uint64 }

// A quietPeriod is a time in which a Store has had neither calls nor entries.
type quietPeriod struct {
	since time.Time
	calls uint64 // that had ended by then
}

// endUnusedSession closes a session that has had neither calls nor nodes for s.maxUnused, because
// its client may have been abandoned. The next call starts a new one.
func (s *Store) endUnusedSession(c *conn, quiet *quietPeriod) {
	if s.maxUnused == 0 {
		return
	}
	s.mu.Lock()
	unused := false
	if quiet.since.IsZero() || s.use.begun.Load() != quiet.calls || len(s.entries) > 0 {
		*quiet = quietPeriod{time.Now(), s.use.ended.Load()}
	} else if s.conn == c && time.Since(quiet.since) >= s.maxUnused && !s.tasks.Stopped() {
		s.conn, unused = nil, true
		s.lastServer.Store(&c.Addr)
	}
	s.mu.Unlock()
	if unused {
		c.Close() // It waits for at most a second.
		c.Fail(driver.ErrClosed)
	}
}
