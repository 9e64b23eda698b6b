package quorum_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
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

// A leader with a bare majority can show no more votes than a contender, once its other voters are down.
func TestContenderDoesNotHideLeader(t *testing.T) {
	for name, takeDown := range outages {
		for _, size := range []struct{ nodes, down int }{{3, 1}, {5, 1}, {5, 2}} {
			t.Run(fmt.Sprintf("%s %+v", name, size), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					q := newMemQuorum(t, size.nodes)
					leader, _ := q.client(nil)
					observer, links := q.client(nil)
					for i := range size.nodes / 2 {
						q.plant(i)
					}
					l, err := leader.Election("n", nil).Campaign(t.Context(), "a")
					if err != nil {
						t.Fatal(err)
					}
					defer l.Unlock()
					synctest.Wait()
					for _, link := range links[size.nodes-size.down:] {
						takeDown(link)
					}
					for range 10 { // A tie could fall either way.
						if got, err := observer.Election("n", nil).Leader(t.Context()); got.Token != l.Token() {
							t.Fatalf("Leader = %+v, %v; want token %d", got, err, l.Token())
						}
					}
					hs, err := observer.HoldersOf(t.Context(), "n")
					if len(hs) != 2 || !hs[0].Unsure || !hs[1].Unsure {
						t.Errorf("HoldersOf = %+v, %v; want two that are unsure", hs, err)
					}
					if all, err := observer.Holders(t.Context()); len(all) != 1 {
						t.Errorf("Holders = %+v, %v; want one", all, err)
					}
					i := slices.IndexFunc(hs, func(h holdfast.Holder) bool { return h.Token == l.Token() })
					if err := observer.Revoke(t.Context(), hs[i], nil); err != nil {
						t.Errorf("Revoke: %v", err)
					}
					if err := l.Extend(t.Context(), time.Minute); !errors.Is(err, holdfast.ErrRevoked) {
						t.Errorf("Extend = %v, want ErrRevoked", err)
					}
				})
			})
		}
	}
}

func TestRevokeReachesNodeThatWasSlowToInspect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		holder, _ := q.client(nil)
		operator, links := q.client(nil)
		defer q.lock(holder, "n", nil).Unlock()
		synctest.Wait() // for the third vote
		h, err := operator.Holder(t.Context(), "n")
		if err != nil {
			t.Fatal(err)
		}
		slow := drivertest.Fault{After: time.Second}
		links[2].Next(drivertest.Inspect, slow, slow)
		if err := operator.Revoke(t.Context(), h, nil); err != nil {
			t.Fatal(err)
		}
		if hs, err := q.servers[2].Store().Inspect(t.Context(), "n"); len(hs) != 1 || !hs[0].Revoked {
			t.Errorf("the slow node has %+v, %v; want a revoked hold", hs, err)
		}
	})
}

func TestRevokeNeedsAMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		holder, _ := q.client(nil)
		operator, links := q.client(nil)
		defer q.lock(holder, "n", nil).Unlock()
		synctest.Wait()
		h, err := operator.Holder(t.Context(), "n")
		if err != nil {
			t.Fatal(err)
		}
		// A node that was not inspected may have the hold under another token, so ErrGone proves nothing.
		for _, reply := range []error{driver.ErrUnavailable, driver.ErrGone} {
			down := drivertest.Fault{LoseRequest: true, Err: driver.ErrUnavailable}
			links[2].Plan(func(c drivertest.Call) drivertest.Fault {
				if c.Method == drivertest.Break {
					return drivertest.Fault{LoseRequest: true, Err: reply}
				}
				return down
			})
			links[1].Next(drivertest.Break, drivertest.Fault{LoseRequest: true, Err: driver.ErrRefused})
			if err := operator.Revoke(t.Context(), h, &holdfast.RevokeOptions{Now: true}); !errors.Is(err, holdfast.ErrNoQuorum) {
				t.Errorf("after %v, Revoke returned %v, want ErrNoQuorum", reply, err)
			}
		}
	})
}
