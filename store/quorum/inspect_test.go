package quorum_test

import (
	"testing"
	"testing/synctest"
	"time"
)

// With a minority down, locks are listed promptly. A hold is certain only if the nodes
// that replied show its majority.
func TestHoldersWithMinorityDown(t *testing.T) {
	for name, takeDown := range outages {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := newMemQuorum(t, 3)
				c, links := q.client(nil)
				takeDown(links[2])
				for i, unsure := range []bool{true, false} {
					q.plant(i)
					start := time.Now()
					hs, err := c.Holders(t.Context())
					if err != nil || len(hs) != 1 || hs[0].Unsure != unsure || time.Since(start) > time.Second {
						t.Errorf("Holders = %+v, %v after %v; want one with Unsure %v within 1s", hs, err, time.Since(start), unsure)
					}
				}
			})
		})
	}
}
