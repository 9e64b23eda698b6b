package locks

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/announce"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

const (
	maxGiveWay  = time.Second
	giveWayPoll = 25 * time.Millisecond
	liveNote    = announce.TTL - 5500*time.Millisecond
)

func TestMutexGivesWayToMuchEarlierWaiter(t *testing.T) {
	for name, c := range map[string]struct {
		age, left, ownAge time.Duration
		failing           string
		want              time.Duration
	}{
		"much earlier":     {age: time.Minute, left: announce.TTL, want: maxGiveWay},
		"a little earlier": {age: time.Minute, left: announce.TTL, ownAge: 58 * time.Second},
		"dead":             {age: time.Minute, left: liveNote},
		"unreadable":       {age: time.Minute, left: announce.TTL, failing: "place"},
	} {
		t.Run(name, func(t *testing.T) {
			withHeldLock(t, func(t *testing.T, l *oneLock, holder *Store) {
				s, r := l.open(), driver.Request{Name: "a", Kind: driver.Mutex, Owner: "near", TTL: time.Hour}
				refused := func() (busy bool) {
					_, err := s.Try(t.Context(), r)
					if r.After, busy = errors.AsType[*driver.Busy](err); err != nil && !busy {
						t.Fatal(err)
					}
					return busy
				}
				refused()
				time.Sleep(time.Second)
				l.Enqueue(t.Context(), "", []sqlstore.Ticket{
					{ID: 1, Name: sqlstore.NotesName("a"), Owner: "far", Age: c.age, Left: c.left},
					{ID: sqlstore.TicketID(sqlstore.NotesName("a"), "near"), Name: sqlstore.NotesName("a"), Owner: "near", Age: c.ownAge, Left: announce.TTL},
				})
				l.fail(c.failing)
				l.unlock(holder, "holder")
				freed := time.Now()
				for refused() {
					s.Wait(t.Context(), r, r.After)
				}
				if got := time.Since(freed); (got - c.want).Abs() > 2*giveWayPoll {
					t.Errorf("the lock stayed free for %v, want %v", got, c.want)
				}
			})
		})
	}
}

// afterSeniorFailed runs test after s has released a lock for which a dead waiter has a note.
func afterSeniorFailed(t *testing.T, test func(t *testing.T, s *Store, r driver.Request)) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		l.Enqueue(t.Context(), "", []sqlstore.Ticket{{ID: 1, Name: sqlstore.NotesName("a"), Owner: "far", Age: time.Minute, Left: announce.TTL}})
		l.unlock(s, "holder")
		test(t, s, driver.Request{Name: "a", Kind: driver.Mutex, Owner: "near", TTL: time.Hour})
	})
}

func TestSingleRequestGetsALockThatWasLeftToADeadWaiter(t *testing.T) {
	for idle, want := range map[time.Duration]time.Duration{maxGiveWay / 4: maxGiveWay * 3 / 4, maxGiveWay * 3 / 2: 0} {
		afterSeniorFailed(t, func(t *testing.T, s *Store, r driver.Request) {
			s.contenders.Add(driver.Hold{Name: "a"})
			time.Sleep(idle)
			start := time.Now()
			g, err := s.Try(t.Context(), r)
			if took := time.Since(start); err != nil || (took-want).Abs() > 2*giveWayPoll || time.Since(g.Validity.Sent) > giveWayPoll {
				t.Errorf("%v after the release, Try returned %+v, %v and took %v, want %v", idle, g.Validity, err, took, want)
			}
		})
	}
}

// Such a waiter's next request has no After, and this one has no time to outlast the reservation.
func TestWaiterBehindAMinimumHoldGivesWay(t *testing.T) {
	afterSeniorFailed(t, func(t *testing.T, s *Store, r driver.Request) {
		s.Wait(t.Context(), r, &driver.Busy{Resting: true})
		r.NotAfter = time.Now().Add(maxGiveWay / 2)
		if b := refused(t, s, r); !b.Reserved {
			t.Errorf("the reply is %#v", b)
		}
	})
}

func TestMutexGivesWayAgainSoonAfterAFailedRead(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		r := driver.Request{Name: "a", Kind: driver.Mutex, Owner: "near", TTL: time.Hour, After: new(driver.Busy)}
		l.fail("place")
		refused(t, s, r)
		l.fail("")
		time.Sleep(3 * time.Second)
		l.Enqueue(t.Context(), "", []sqlstore.Ticket{{ID: 1, Name: sqlstore.NotesName("a"), Owner: "far", Age: time.Minute, Left: announce.TTL}})
		l.unlock(s, "holder")
		refused(t, s, r)
	})
}
