//go:build linux || darwin || freebsd

package sqlitestore

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func mustTransfer(t *testing.T, s *Store, h driver.Hold, detach bool) driver.Hold {
	t.Helper()
	g, err := s.Transfer(t.Context(), driver.Transfer{From: h, To: newRequest("", 0).Owner, TTL: day, Detached: detach})
	if err != nil {
		t.Fatalf("Transfer: %v", err)
	}
	return g.Hold
}

// newDetached returns a hold of "n" for a day, whose client has died, and another client.
func newDetached(t *testing.T) (driver.Hold, *Store) {
	first := quietStore(t, privateDir(t))
	first.info.Label = "deploy"
	h := mustTransfer(t, first, mustTry(t, first, "n", time.Hour).Hold, true)
	crash(t, first)
	return h, quietStore(t, first.dir)
}

func renewError(t *testing.T, s *Store, h driver.Hold) (err error) {
	s.Renew(t.Context(), []driver.Hold{h}, func(_ int, _ driver.Validity, e error) { err = e })
	return err
}

// rebootAfter moves the detached hold of "n" into another boot, and its expiry on the wall
// clock back by d.
func rebootAfter(t *testing.T, s *Store, d time.Duration) {
	t.Helper()
	expires := time.UnixMilli(queryInt(t, s, "SELECT CAST(substr(client, 10) AS INTEGER) FROM holds"))
	execSQL(t, s, fmt.Sprintf(`
		INSERT INTO clients SELECT '%[1]s', uuid, host, pid, program, label, started
		FROM clients WHERE id = (SELECT client FROM holds);
		UPDATE holds SET boot = 'another', expires = 1, client = '%[1]s'`, newDetachedID(expires.Add(-d))))
}

// wantDays checks the remaining time of "n" after a sweep.
func wantDays(t *testing.T, s *Store, days time.Duration) {
	t.Helper()
	mustBeBusy(t, s, "n")
	s.current.Load().sweep(t.Context())
	if b := mustBeBusy(t, s, "n"); b.Left.Round(time.Hour) != days*day {
		t.Errorf("the hold has %v left, want %v", b.Left, days*day)
	}
}

func TestDetachedHoldOutlivesProcess(t *testing.T) {
	t.Parallel()
	h, s := newDetached(t)
	wantDays(t, s, 1)
	if err := renewError(t, s, h); err != nil {
		t.Fatalf("Renew: %v", err)
	}
	if hs, err := s.Inspect(t.Context(), "n"); err != nil || len(hs) != 1 || !hs[0].Detached || hs[0].Client.Label != "deploy" {
		t.Errorf("Inspect = %+v, %v; want a detached hold with its first client's label", hs, err)
	}
	mustRelease(t, s, mustTransfer(t, s, mustTransfer(t, s, h, false), true))
	wantRows(t, s, "clients", 1)
}

func TestDetachedHoldSurvivesReboot(t *testing.T) {
	t.Parallel()
	h, s := newDetached(t)
	h.TTL = 5 * day
	if err := renewError(t, s, h); err != nil {
		t.Fatalf("Renew: %v", err)
	}
	rebootAfter(t, s, 2*day)
	wantDays(t, s, 3)

	h.TTL = time.Hour
	if err := renewError(t, s, h); err != nil {
		t.Fatalf("Renew after a reboot: %v", err)
	}
	wantDays(t, s, 3)
	rebootAfter(t, s, -100*day) // the clock is wrong
	wantDays(t, s, 3)

	h = mustTransfer(t, s, h, false)
	if err := renewError(t, s, h); err != nil {
		t.Fatalf("Renew after the adoption: %v", err)
	}
}

func TestDetachedHoldExpiresWhilePoweredOff(t *testing.T) {
	t.Parallel()
	h, s := newDetached(t)
	rebootAfter(t, s, 2*day)
	if err := renewError(t, s, h); !errors.Is(err, driver.ErrGone) {
		t.Errorf("Renew = %v, want ErrGone", err)
	}
	s.current.Load().sweep(t.Context())
	wantRows(t, s, "holds", 0)
	wantRows(t, s, "clients", 1)
}

// A waiter that arrived while the hold was detached has had no process to watch.
func TestDeathOfAdopterWakesWaiter(t *testing.T) {
	t.Parallel()
	h, adopter := newDetached(t)
	q := enqueue(t, quietStore(t, adopter.dir), "n")
	before := requests(q.s)
	await := q.watch()
	testutil.Eventually(t, "the waiter's first check", func() bool { return requests(q.s) > before })
	mustTransfer(t, adopter, h, false)
	crash(t, adopter)
	await()
	q.mustClaim()
}
