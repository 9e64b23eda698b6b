package unlockcmd

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// newTestUnlocker returns an unlocker of s with --yes, and its standard error.
func newTestUnlocker(t *testing.T, s driver.Store) (*unlocker, *strings.Builder) {
	out, stderr := clitest.NewPrinter()
	u := &unlocker{Out: out, yes: true}
	u.Store = clitest.Open(t, s)
	return u, stderr
}

// changingStore reports the next of its owners in each inspection, and stays with the
// last. An empty owner is a free lock.
type changingStore struct {
	driver.Store
	owners  []string
	revoked string
}

func (s *changingStore) Inspect(_ context.Context, name string) ([]driver.Holding, error) {
	owner := s.owners[0]
	if len(s.owners) > 1 {
		s.owners = s.owners[1:]
	}
	if owner == "" {
		return nil, nil
	}
	return []driver.Holding{{Name: name, Owner: owner, Left: time.Minute}}, nil
}

func (s *changingStore) Break(_ context.Context, _, owner string, _ int64, _ bool) error {
	s.revoked = owner
	return nil
}

func TestUnlockWhileHoldsChange(t *testing.T) {
	a, b := ownerid.NewClientID(), ownerid.NewClientID()
	owners := map[string]string{"a1": a + ":1", "a2": a + ":2", "a3": a + ":3", "b1": b + ":1"}
	for _, tt := range []struct {
		holds, selected, revoked string
		code                     int
	}{
		{holds: "free free a1", revoked: "a1"},
		{holds: "a1 a2 a2 free b1 a3", revoked: "a3"},
		{holds: "a1 b1", code: exit.Held},
		{holds: "a1 free", code: exit.NotHeld},
		{holds: "a1 a2", selected: "a1", code: exit.Held},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &changingStore{Store: memstore.NewServer().Store()}
			for hold := range strings.FieldsSeq(tt.holds) {
				s.owners = append(s.owners, owners[hold])
			}
			u, _ := newTestUnlocker(t, s)
			if tt.selected != "" {
				u.selected, u.owner = true, ownerid.Fingerprint(owners[tt.selected])
			}
			code := 0
			err := u.unlock(t.Context(), "k")
			if err != nil {
				code = exit.Code(err)
			}
			if code != tt.code || s.revoked != owners[tt.revoked] {
				t.Errorf("%+v: revoked %q with exit code %d: %v", tt, s.revoked, code, err)
			}
		})
	}
}

// scriptedBreaker answers each revocation with the next of errs. With ErrGone, the hold ends.
type scriptedBreaker struct {
	driver.Store
	errs []error
}

func (s *scriptedBreaker) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	err := s.errs[0]
	s.errs = s.errs[1:]
	if errors.Is(err, driver.ErrUnavailable) {
		return err
	}
	return errors.Join(err, s.Store.Break(ctx, name, owner, token, now || err != nil))
}

func TestUnlockReadersDespiteErrors(t *testing.T) {
	for _, tt := range []struct {
		errs []error
		code int
		want string
	}{
		{[]error{driver.ErrGone, nil, nil}, 0, `revoked 2 readers of lock "k": `},
		{[]error{driver.ErrGone, driver.ErrGone, driver.ErrGone}, exit.NotHeld, "is not held"},
		{[]error{nil, driver.ErrUnavailable, nil}, exit.Unavailable, "revoked only 1 of 3 readers"},
	} {
		synctest.Test(t, func(t *testing.T) {
			mem := driver.Store(memstore.NewServer().Store())
			u, stderr := newTestUnlocker(t, &scriptedBreaker{mem, tt.errs})
			for range tt.errs {
				clitest.Request(t, mem, driver.Read)
			}
			err := u.unlock(t.Context(), "k")
			if got := stderr.String() + clitest.ErrorText(err); exit.Code(err) != tt.code || !strings.Contains(got, tt.want) {
				t.Errorf("%v: exit code %d and %q, want %d and %q", tt.errs, exit.Code(err), got, tt.code, tt.want)
			}
		})
	}
}

func TestUnlockNamesTheWaiterOfAReservedLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := clitest.NewReservedStore()
		u, _ := newTestUnlocker(t, s)
		if err := u.unlock(t.Context(), "k"); exit.Code(err) != exit.NotHeld || !strings.Contains(err.Error(), clitest.Reserved) {
			t.Errorf("exit code %d and %v, want %d and %q", exit.Code(err), err, exit.NotHeld, clitest.Reserved)
		}
	})
}
