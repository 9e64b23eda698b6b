package zkstore

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// renewBriefly sends a renewal that times out on a silent connection, and waits for the check that follows.
func renewBriefly(t *testing.T, s *Store, h driver.Hold) {
	c := current(s)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	s.Renew(ctx, []driver.Hold{h}, func(int, driver.Validity, error) {})
	testutil.Eventually(t, "the check has ended", func() bool { return !c.checking.Load() })
}

func TestSilentConnectionEndsEarlyOnlyIfThatSavesAHold(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	link, url := p.link()
	s, r := openStore(t, url), request("short")
	r.TTL = long / 3
	short, lasting := grant(t, s, r), grant(t, s, request("lasting"))
	old := current(s)
	link.Forget()

	renewBriefly(t, s, lasting)
	if !old.Alive() {
		t.Fatal("the connection was ended for a hold that can wait")
	}
	link.Refuse()
	renewBriefly(t, s, short)
	if !old.Alive() {
		t.Fatal("the connection was ended although no other works")
	}
	link.Accept()
	testutil.Eventually(t, "the connection has ended", func() bool {
		renewBriefly(t, s, short)
		return !old.Alive()
	})
	check(t, renew(s, short, lasting))
}
