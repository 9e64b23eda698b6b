package erasure

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

func TestHoldingOff(t *testing.T) {
	const ttl, left = 30 * time.Second, 20 * time.Second // just before a renewal
	held := sqlstore.Row{State: sqlstore.Held, Token: 5, Left: left, Table: 1}
	for name, tt := range map[string]struct {
		gap      time.Duration
		woken    bool
		rows     map[string]sqlstore.Row
		staysOut bool
	}{
		"no row":                        {0, true, nil, true},
		"an older row":                  {0, true, map[string]sqlstore.Row{"k": {State: sqlstore.Free, Token: 4, Table: 1}}, true},
		"another table":                 {0, true, map[string]sqlstore.Row{"k": {State: sqlstore.Free, Token: 6, Table: 2}}, true},
		"an earlier expiry":             {0, true, map[string]sqlstore.Row{"k": {State: sqlstore.Held, Token: 5, Left: -time.Second, Table: 1}}, true},
		"another table after an outage": {sqlstore.Retention, true, map[string]sqlstore.Row{"k": {State: sqlstore.Free, Token: 6, Table: 2}}, true},
		"a renewal":                     {0, true, map[string]sqlstore.Row{"k": {State: sqlstore.Held, Token: 5, Left: time.Hour, Table: 1}}, false},
		"a release":                     {0, true, map[string]sqlstore.Row{"k": {State: sqlstore.Free, Token: 5, Table: 1}}, false},
		"a cleanup during an outage":    {sqlstore.Retention, true, nil, false},
		"after the caller has given up": {0, false, nil, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			set := &lastSeenSet{byName: make(map[string]*lastSeen)}
			names := []string{"k"}
			stop := set.Watch("k", &driver.Busy{Left: left}, held.Token)
			set.beforeRead(names)(map[string]sqlstore.Row{"k": held})
			stop(tt.woken)
			time.Sleep(tt.gap)
			set.beforeRead(names)(tt.rows)
			time.Sleep(ttl - time.Nanosecond)
			set.beforeRead(names)(tt.rows)
			if got := errors.As(set.Refusal("k"), new(*driver.Busy)); got != tt.staysOut {
				t.Errorf("%s: staying out is %v", name, got)
			}
			time.Sleep(time.Nanosecond)
			if err := set.Refusal("k"); err != nil {
				t.Errorf("%s: still %v after the TTL", name, err)
			}
		})
	}
}

// A row that was live a moment ago may have been erased since, which is then why its waiter woke.
func TestOnlyARecentReleaseSavesTheLook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		set := &lastSeenSet{byName: make(map[string]*lastSeen)}
		wait := func() { set.Watch("k", &driver.Busy{Left: time.Hour}, 5)(true) }
		poll := func(state sqlstore.State, left time.Duration) func() {
			return func() {
				set.beforeRead([]string{"k"})(map[string]sqlstore.Row{"k": {State: state, Token: 5, Left: left}})
			}
		}
		for _, step := range []struct {
			name string
			do   func()
			look bool
		}{
			{"a refusal", wait, true},
			{"a notification", func() { set.Confirm("k") }, false},
			{"a live row", poll(sqlstore.Held, time.Hour), true},
			{"a free row", poll(sqlstore.Free, 0), false},
			{"another refusal", wait, true},
			{"an old notification", func() { set.Confirm("k"); time.Sleep(time.Second) }, true},
		} {
			step.do()
			if got := set.BeforeTry("k"); got != step.look {
				t.Errorf("after %s, beforeTry = %v", step.name, got)
			}
		}
	})
}

func TestReleaseClearsAnEarlierExpiry(t *testing.T) {
	for _, next := range []sqlstore.Row{{State: sqlstore.Free, Token: 5}, {State: sqlstore.Held, Token: 6, Left: time.Second}} {
		for after, staysOut := range map[time.Duration]bool{2 * time.Second: false, 20 * time.Second: true} {
			synctest.Test(t, func(t *testing.T) {
				set := &lastSeenSet{byName: make(map[string]*lastSeen)}
				read := func(r sqlstore.Row) { set.beforeRead([]string{"k"})(map[string]sqlstore.Row{"k": r}) }
				set.Watch("k", &driver.Busy{Left: 20 * time.Second}, 5)
				read(sqlstore.Row{State: sqlstore.Held, Token: 5, Left: 20 * time.Second})
				read(sqlstore.Row{State: sqlstore.Held, Token: 5, Left: 19700 * time.Millisecond})
				if err := set.Refusal("k"); err != nil {
					t.Errorf("the client stops asking while the row is still held: %v", err)
				}
				time.Sleep(after)
				read(next)
				if err := set.Refusal("k"); (err != nil) != staysOut {
					t.Errorf("with %+v after %v, the refusal is %v", next, after, err)
				}
			})
		}
	}
}

func TestNobodyStaysOutForAMinimumHold(t *testing.T) {
	for name, tt := range map[string]struct {
		first    sqlstore.State
		then     sqlstore.Row
		staysOut bool
	}{
		"resting":            {sqlstore.Resting, sqlstore.Row{State: sqlstore.Resting, Token: 5}, false},
		"held, then resting": {sqlstore.Held, sqlstore.Row{State: sqlstore.Resting, Token: 5}, false},
		"resting, then held": {sqlstore.Resting, sqlstore.Row{State: sqlstore.Held, Token: 6}, true},
	} {
		for _, dropped := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				set := &lastSeenSet{byName: make(map[string]*lastSeen)}
				read := func(r sqlstore.Row) { set.beforeRead([]string{"k"})(map[string]sqlstore.Row{"k": r}) }
				set.Watch("k", &driver.Busy{Left: time.Hour, Resting: tt.first == sqlstore.Resting}, 5)
				if tt.then.Left = time.Minute; tt.then.State != tt.first {
					read(tt.then)
				}
				if dropped {
					set.stayOutAll()
				} else {
					read(sqlstore.Row{})
				}
				if b, ok := set.Refusal("k").(*driver.Busy); ok != tt.staysOut || ok && b.Left != 90*time.Second {
					t.Errorf("%s: the refusal is %#v", name, b)
				}
			})
		}
	}
}

// A process that resumes first finds what was sent to it before the cleanup.
func TestLateMessagesDoNotHideAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		set, names := &lastSeenSet{byName: make(map[string]*lastSeen)}, []string{"k"}
		set.Watch("k", &driver.Busy{Left: 30 * time.Second}, 0)
		reply := set.beforeRead(names)
		time.Sleep(2 * sqlstore.Retention)
		reply(map[string]sqlstore.Row{"k": {State: sqlstore.Held, Token: 5, Left: 30 * time.Second}})
		set.Confirm("k")
		set.beforeRead(names)(nil)
		if err := set.Refusal("k"); err != nil {
			t.Errorf("the refusal is %#v", err)
		}
	})
}
