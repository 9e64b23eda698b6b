package cli

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/store/memstore"
)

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
			c, err := holdfast.New(s, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close(t.Context())
			u := &unlocker{inspector: inspector{out: output.NewPrinter(io.Discard), store: &store{client: c}}, yes: true}
			if tt.selected != "" {
				u.selected, u.owner = true, ownerid.Fingerprint(owners[tt.selected])
			}
			code := 0
			if err = u.unlock(t.Context(), "k"); err != nil {
				code = exit.Code(err)
			}
			if code != tt.code || s.revoked != owners[tt.revoked] {
				t.Errorf("%+v: revoked %q with exit code %d: %v", tt, s.revoked, code, err)
			}
		})
	}
}
