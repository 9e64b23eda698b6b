package sqlstore

import (
	"errors"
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
			stop := ss.watch("k", &driver.Busy{Left: left, Seen: observation{token: held.Token}})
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
		wait := func() { ss.watch("k", &driver.Busy{Left: time.Hour, Seen: behindTicket{token: 5}})(true) }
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
				ss.watch("k", &driver.Busy{Left: 20 * time.Second, Seen: observation{token: 5}})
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
