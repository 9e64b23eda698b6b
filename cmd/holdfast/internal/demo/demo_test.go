package demo

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
)

// run calls f with a demo in virtual time. The bubble fails if Close leaves a goroutine.
func run(t *testing.T, f func(*testing.T, *holdfast.Client)) {
	synctest.Test(t, func(t *testing.T) {
		d, err := Start()
		if err != nil {
			t.Fatal(err)
		}
		defer d.Close()
		f(t, d.Client)
	})
}

func holders(t *testing.T, c *holdfast.Client) []holdfast.Holder {
	t.Helper()
	synctest.Wait()
	hs, err := c.Holders(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return hs
}

// watch returns the kinds and names of the locks that are held within two minutes.
func watch(t *testing.T, c *holdfast.Client) (seen []string) {
	t.Helper()
	for range 120 {
		time.Sleep(time.Second)
		for _, h := range holders(t, c) {
			if !h.Revoked {
				seen = append(seen, h.Kind+" "+h.Name)
			}
		}
	}
	slices.Sort(seen)
	return slices.Compact(seen)
}

var allLocks = []string{
	"mutex db:backup", "mutex invoices:numbering", "mutex ledger:main", "mutex order:1042", "mutex orders:export",
	"mutex prices:refresh", "mutex scheduler", "mutex stock:blue-mug", "permit video:encoders", "read catalog", "write catalog",
}

func TestQueuesAndLeader(t *testing.T) {
	run(t, func(t *testing.T, c *holdfast.Client) {
		synctest.Wait()
		for name, want := range map[string]int{"invoices:numbering": 3, "video:encoders": 2} {
			if ws, err := c.Waiters(t.Context(), name); len(ws) != want || ws[0].Label == ws[1].Label {
				t.Errorf("waiters for %s = %+v, %v; want %d, each with its own label", name, ws, err, want)
			}
		}
		if r, err := admin.Of(c).Record(t.Context(), "scheduler"); r.Kind != "election" {
			t.Errorf("the record of scheduler = %+v, %v; want an election", r, err)
		}
	})
}

func TestHealthyFailingAndOverdueJobs(t *testing.T) {
	run(t, func(t *testing.T, c *holdfast.Client) {
		for _, wait := range []time.Duration{13 * time.Second, time.Minute} {
			time.Sleep(wait)
			for name, want := range map[string]string{
				"prices:refresh": "succeeded, overdue: false", "orders:export": "failed, overdue: false", "carts:expire": "succeeded, overdue: true",
			} {
				r, err := admin.Of(c).Record(t.Context(), name)
				if got := fmt.Sprintf("%s, overdue: %t", r.LastRun.Outcome, r.Overdue); got != want {
					t.Errorf("%s: %s (%v), want %s", name, got, err, want)
				}
			}
		}
	})
}

func TestWorkersReturnAfterRevoke(t *testing.T) {
	run(t, func(t *testing.T, c *holdfast.Client) {
		if got := watch(t, c); !slices.Equal(got, allLocks) {
			t.Errorf("locks = %q, want %q", got, allLocks)
		}
		if _, err := admin.Of(c).RevokeAll(t.Context(), holders(t, c), nil); err != nil {
			t.Log(err) // A hold of the deadlock may have ended with the one before it.
		}
		if got := watch(t, c); !slices.Equal(got, allLocks) {
			t.Errorf("locks after the revoke = %q, want %q", got, allLocks)
		}
	})
}

func TestDeadlockFormsAgain(t *testing.T) {
	run(t, func(t *testing.T, c *holdfast.Client) {
		wantMembers := func(after time.Duration, want ...string) {
			t.Helper()
			time.Sleep(after)
			cycles, err := c.Deadlocks(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, cycle := range cycles {
				for _, m := range cycle.Members {
					got = append(got, m.Label)
				}
			}
			if slices.Sort(got); !slices.Equal(got, want) {
				t.Fatalf("deadlocked workers = %q, want %q", got, want)
			}
		}
		wantMembers(10*time.Second, "checkout", "refunds", "restock")
		h, err := c.Holder(t.Context(), "order:1042")
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Revoke(t.Context(), h, nil); err != nil {
			t.Fatal(err)
		}
		wantMembers(10 * time.Second)
		wantMembers(time.Minute, "checkout", "refunds", "restock")
	})
}
