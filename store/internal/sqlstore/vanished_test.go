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
		"an earlier expiry":             {0, true, map[string]Row{"k": {State: Held, Token: 5, Left: time.Second, Table: 1}}, true},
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
