package mysqlstore

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestCounting(t *testing.T) {
	backendtest.Counting(t, placeAt(t, newURL(t)))
}

func TestPermitHolders(t *testing.T) {
	backendtest.PermitHolders(t, testutil.Rounds(t, 3, 100), clientPerLevel(t)...)
}

const addToCount, subtractFromCount = "r0.permits + ", "r0.permits - "

// Another client acquires while a grant is paused before its last step.
func TestPausedGrantOfPermits(t *testing.T) {
	url := newURL(t)
	f, slow := open(t, url), openPaused(t, url)
	for name, c := range map[string]struct {
		other driver.Request
		want  any
	}{
		"permits":   {backendtest.PermitRequest("", 2, 3), new(*driver.Busy)},
		"new limit": {backendtest.PermitRequest("", 1, 9), new(*driver.LimitError)},
		"mutex":     {request(""), new(*driver.KindError)},
	} {
		resume := slow.pause(addToCount, func() error {
			_, err := slow.Try(t.Context(), backendtest.PermitRequest(name, 2, 3))
			return err
		})
		c.other.Name = name
		_, err := f.Try(t.Context(), c.other)
		check(t, err)
		if err := resume(); !errors.As(err, c.want) {
			t.Errorf("beside %s, the paused request got %v", name, err)
		}
	}
	if n := mysqltest.Exec(t, url, "SELECT COUNT(*) FROM holdfast_locks_shared"); n != "2" {
		t.Errorf("there are %s shared holds, want 2", n)
	}
}

// The paused request has taken its token before the other hold, which must not lower later tokens.
func TestTokensGrowAroundAnOvertakenGrantOfPermits(t *testing.T) {
	url := newURL(t)
	f, slow := open(t, url), openPaused(t, url)
	before := backendtest.Take(t, f, "a", 1, 4)
	var paused driver.Grant
	resume := slow.pause(addToCount, func() (err error) {
		paused, err = slow.Try(t.Context(), backendtest.PermitRequest("a", 2, 4))
		return err
	})
	between := backendtest.Take(t, f, "a", 3, 4)
	_, err := f.Release(t.Context(), between)
	check(t, err)
	check(t, resume())
	after := backendtest.Take(t, f, "a", 1, 4)
	if token := paused.Hold.Token; token <= before.Token || token == between.Token || after.Token <= max(token, between.Token) {
		t.Errorf("the paused request has token %d, and the others have %d, %d and %d", token, before.Token, between.Token, after.Token)
	}
}

// After a lost reply to any step, repeated requests leave the count right.
func TestPermitsLoseReply(t *testing.T) {
	url := newURL(t)
	slow := openPaused(t, url)
	backendtest.Take(t, slow, "a", 1, 5)
	for _, step := range []string{"LOCK IN SHARE MODE", insertReader, addToCount, subtractFromCount} {
		r := backendtest.PermitRequest("a", 2, 5)
		try := func(ctx context.Context) error { _, err := slow.Try(ctx, r); return err }
		release := func(ctx context.Context) error {
			_, err := slow.Release(ctx, driver.Hold{Name: "a", Kind: r.Kind, Owner: r.Owner})
			return err
		}
		slow.link.ClearHistory()
		slow.link.DropReplies(step)
		interrupt(t, func() { slow.link.WaitDroppedReply(t, "") }, func(ctx context.Context) error {
			if err := try(ctx); err != nil {
				return err
			}
			return release(ctx)
		})
		slow.link.Heal()
		if step != subtractFromCount {
			check(t, try(t.Context()))
			backendtest.WantCount(t, slow.backend, "a", 3)
		}
		check(t, release(t.Context()))
		backendtest.WantCount(t, slow.backend, "a", 1)
	}
	if n := mysqltest.Exec(t, url, "SELECT COUNT(*) FROM holdfast_locks_shared"); n != "1" {
		t.Errorf("there are %s shared holds, want 1", n)
	}
}

// A renewal that began before the expiry reaches the row during its removal. A session whose
// clock is behind stands for it.
func TestRenewalDuringReclaim(t *testing.T) {
	url := newURL(t)
	early, slow := openDSN(t, url, "timestamp=1700000000"), openPaused(t, url)
	for step, renewed := range map[string]bool{subtractFromCount: true, "token = 0 AND": false} {
		h := backendtest.Take(t, early, step, 1, 2)
		mysqltest.Exec(t, url, "UPDATE holdfast_locks SET expires_at = 2 * expires_at")
		resume := slow.pause(step, func() error { return slow.backend.ReclaimPermits(t.Context(), []string{step}) })
		h.TTL = 200 * 365 * 24 * time.Hour
		err := early.renew(h)
		check(t, resume())
		if renewed {
			check(t, err)
			backendtest.WantCount(t, slow.backend, step, 1)
		} else {
			wantError(t, err, driver.ErrGone, "")
		}
	}
}
