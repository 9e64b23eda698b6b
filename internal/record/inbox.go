package record

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

const (
	maxNotices = 256

	// noticeLife is how long after its last write an inbox keeps its notices.
	noticeLife = 10 * time.Minute
)

// A Notice tells a group's replicas to look at a job's requests.
type Notice struct {
	Job string `json:"job"`
	ID  string `json:"id"`

	// Reminders grows while the requester finds that no replica has taken the request.
	Reminders int `json:"reminders,omitempty"`
}

// A Recheck asks a group's replicas to compare their jobs' records with what they remember. They do
// so whenever it differs from the one that they last saw, so its own loss has the same effect.
type Recheck struct {
	ID        string `json:"id"`
	Restoring string `json:"restoring,omitempty"` // the ID of the first, or of the latest that a loss has caused
}

// GetInbox returns the inbox of a group. Its notices begin with the latest.
func (s *Store) GetInbox(ctx context.Context, group string) (Record, error) {
	r, err := s.Get(ctx, InboxPrefix+group, 0)
	return r, cmp.Or(err, r.Check(Inbox))
}

// HasOldNotices reports whether the next write to an inbox will drop notices.
func (r Record) HasOldNotices() bool { return len(r.Notices) > 0 && r.Age > noticeLife }

// Notify puts n into a group's inbox, or raises its Reminders if it is there.
func (s *Store) Notify(ctx context.Context, group string, n Notice, patience time.Duration) error {
	return s.updateInbox(ctx, group, patience, func(r *Record) bool {
		i := slices.IndexFunc(r.Notices, func(stored Notice) bool { return stored.ID == n.ID })
		switch {
		case i < 0:
			r.Notices = prepend(n, r.Notices, maxNotices)
		case r.Notices[i].Reminders < n.Reminders:
			r.Notices[i] = n
		default:
			return false
		}
		return true
	})
}

// AskForRecheck gives a group's inbox a new Recheck, and does not retry in an outage.
func (s *Store) AskForRecheck(ctx context.Context, group string, restoring bool) error {
	id := rand.Text()[:8]
	return s.updateInbox(ctx, group, 0, func(r *Record) bool {
		if restoring || r.Recheck.ID == "" {
			r.Recheck.Restoring = id
		}
		r.Recheck.ID = id
		return true
	})
}

func (s *Store) updateInbox(ctx context.Context, group string, patience time.Duration, change func(*Record) bool) error {
	return s.update(ctx, InboxPrefix+group, Inbox, patience, func(r *Record, _ time.Time) (time.Duration, bool) {
		if r.HasOldNotices() {
			r.Notices = nil
		}
		changed := change(r)
		for len(r.encode()) > driver.MaxValueBytes {
			r.Notices = r.Notices[:len(r.Notices)-1]
		}
		if r.Recheck.ID == "" {
			return noticeLife, changed
		}
		return tickRetention, changed
	})
}
