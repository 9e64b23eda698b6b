package sqlstore

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

func TestHoldingOff(t *testing.T) {
	const ttl, left = 30 * time.Second, 20 * time.Second // just before a renewal
	held := Row{State: Held, Token: 5, Left: left, Table: 1}
	for name, tt := range map[string]struct {
		gap      time.Duration
		woken    bool
		rows     map[string]Row
		holdsOff bool
	}{
		"no row":                        {0, true, nil, true},
		"an older row":                  {0, true, map[string]Row{"k": {State: Free, Token: 4, Table: 1}}, true},
		"another table":                 {0, true, map[string]Row{"k": {State: Free, Token: 6, Table: 2}}, true},
		"an earlier expiry":             {0, true, map[string]Row{"k": {State: Held, Token: 5, Left: -time.Second, Table: 1}}, true},
		"another table after an outage": {Retention, true, map[string]Row{"k": {State: Free, Token: 6, Table: 2}}, true},
		"a renewal":                     {0, true, map[string]Row{"k": {State: Held, Token: 5, Left: time.Hour, Table: 1}}, false},
		"a release":                     {0, true, map[string]Row{"k": {State: Free, Token: 5, Table: 1}}, false},
		"a cleanup during an outage":    {Retention, true, nil, false},
		"after the caller has given up": {0, false, nil, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			ss := &sightings{byName: make(map[string]*sighting)}
			names := []string{"k"}
			stop := ss.watch("k", &driver.Busy{Left: left}, held.Token)
			ss.beforeRead(names)(map[string]Row{"k": held})
			stop(tt.woken)
			time.Sleep(tt.gap)
			ss.beforeRead(names)(tt.rows)
			time.Sleep(ttl - time.Nanosecond)
			ss.beforeRead(names)(tt.rows)
			if got := errors.As(ss.refusal("k"), new(*driver.Busy)); got != tt.holdsOff {
				t.Errorf("%s: holding off is %v", name, got)
			}
			time.Sleep(time.Nanosecond)
			if err := ss.refusal("k"); err != nil {
				t.Errorf("%s: still %v after the TTL", name, err)
			}
		})
	}
}

// A row that was live a moment ago may have vanished since, which is then why its waiter woke.
func TestOnlyARecentReleaseSavesTheLook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ss := &sightings{byName: make(map[string]*sighting)}
		wait := func() { ss.watch("k", &driver.Busy{Left: time.Hour}, 5)(true) }
		poll := func(state State, left time.Duration) func() {
			return func() { ss.beforeRead([]string{"k"})(map[string]Row{"k": {State: state, Token: 5, Left: left}}) }
		}
		for _, step := range []struct {
			name string
			do   func()
			look bool
		}{
			{"a refusal", wait, true},
			{"a notification", func() { ss.confirm("k") }, false},
			{"a live row", poll(Held, time.Hour), true},
			{"a free row", poll(Free, 0), false},
			{"another refusal", wait, true},
			{"an old notification", func() { ss.confirm("k"); time.Sleep(time.Second) }, true},
		} {
			step.do()
			if got := ss.beforeTry("k"); got != step.look {
				t.Errorf("after %s, beforeTry = %v", step.name, got)
			}
		}
	})
}

func TestReleaseClearsAnEarlierExpiry(t *testing.T) {
	for _, next := range []Row{{State: Free, Token: 5}, {State: Held, Token: 6, Left: time.Second}} {
		for after, holdsOff := range map[time.Duration]bool{2 * time.Second: false, 20 * time.Second: true} {
			synctest.Test(t, func(t *testing.T) {
				ss := &sightings{byName: make(map[string]*sighting)}
				read := func(r Row) { ss.beforeRead([]string{"k"})(map[string]Row{"k": r}) }
				ss.watch("k", &driver.Busy{Left: 20 * time.Second}, 5)
				read(Row{State: Held, Token: 5, Left: 20 * time.Second})
				read(Row{State: Held, Token: 5, Left: 19700 * time.Millisecond})
				if err := ss.refusal("k"); err != nil {
					t.Errorf("the client stops asking while the row is still held: %v", err)
				}
				time.Sleep(after)
				read(next)
				if err := ss.refusal("k"); (err != nil) != holdsOff {
					t.Errorf("with %+v after %v, the refusal is %v", next, after, err)
				}
			})
		}
	}
}

// refused returns the reply to a request for a busy lock.
func refused(t *testing.T, s *Store, r driver.Request) *driver.Busy {
	t.Helper()
	_, err := s.Try(t.Context(), r)
	b, ok := errors.AsType[*driver.Busy](err)
	if !ok {
		t.Fatalf("Try returned %v, want Busy", err)
	}
	return b
}

func (l *oneLock) edit(f func()) { _ = l.do("edit", f) }

func TestNobodyStaysOutForAMinimumHold(t *testing.T) {
	for name, tt := range map[string]struct {
		first    State
		then     Row
		holdsOff bool
	}{
		"resting":            {Resting, Row{State: Resting, Token: 5}, false},
		"held, then resting": {Held, Row{State: Resting, Token: 5}, false},
		"resting, then held": {Resting, Row{State: Held, Token: 6}, true},
	} {
		for _, dropped := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				ss := &sightings{byName: make(map[string]*sighting)}
				read := func(r Row) { ss.beforeRead([]string{"k"})(map[string]Row{"k": r}) }
				ss.watch("k", &driver.Busy{Left: time.Hour, Resting: tt.first == Resting}, 5)
				if tt.then.Left = time.Minute; tt.then.State != tt.first {
					read(tt.then)
				}
				if dropped {
					ss.holdOffAll()
				} else {
					read(Row{})
				}
				if b, ok := ss.refusal("k").(*driver.Busy); ok != tt.holdsOff || ok && b.Left != 90*time.Second {
					t.Errorf("%s: the refusal is %#v", name, b)
				}
			})
		}
	}
}

// The new table has the same row and tickets, so nothing else would wake the waiters.
func TestWaitersLearnThatTheyStayOut(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, _ *Store) {
		l.edit(func() { l.row.Table = 1 })
		var replies []func() *driver.Busy
		var woken atomic.Int32
		for owner := range 2 {
			s, r := l.open(), fair(owner)
			defer s.Watch(r, refused(t, s, r), sync.OnceFunc(func() { woken.Add(1) }))()
			replies = append(replies, func() *driver.Busy { return refused(t, s, r) })
		}
		time.Sleep(2 * watchedPoll)
		l.edit(func() { l.row.Table = 2 })
		if time.Sleep(2 * watchedPoll); woken.Load() != 2 {
			t.Errorf("%d of 2 waiters were woken", woken.Load())
		}
		for _, reply := range replies {
			if b := reply(); !b.Vanished || b.Owner != "holder" || b.Left < 89*time.Minute || b.Left > 90*time.Minute {
				t.Errorf("the reply is %#v", b)
			}
		}
	})
}
