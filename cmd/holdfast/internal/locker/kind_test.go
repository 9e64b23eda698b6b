package locker

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// The flags for the wait and the hold reach the semaphore, and the status line counts
// the permits.
func TestRunWaitsForPermits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer()
		newLocker := func(f Flags) (*Locker, *strings.Builder) {
			r, stderr := newTestLocker(t, server.Store())
			f.Limit, f.Permits = 3, 2
			r.Flags, r.Start = f, time.Now()
			r.Prepare()
			return r, stderr
		}
		first, _ := newLocker(Flags{MaxHold: time.Hour, KillGrace: 7 * time.Second})
		l, err := first.lock(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if l[0].Permits() != 2 || l[0].Margin() != 7*time.Second {
			t.Fatalf("got %d permits and a margin of %v, want 2 and 7s", l[0].Permits(), l[0].Margin())
		}

		second, stderr := newLocker(Flags{})
		second.Wait = time.Minute
		if _, err := second.lock(t.Context()); exit.Code(err) != exit.Timeout || !strings.HasSuffix(stderr.String(), "(waited 1m)\n") {
			t.Errorf("exit code %d and %q, want a timeout after a minute", exit.Code(err), stderr)
		}
		(&progress{out: second.Out, client: second.Store.Client, name: "k", kind: second.Flags.Kind(), start: time.Now()}).poll(t.Context())
		if want := `waiting <1s for "k", 2 of 3 permits in use by pid `; !strings.Contains(stderr.String(), want) {
			t.Errorf("got %q, want %q", stderr, want)
		}

		time.Sleep(time.Hour)
		if err := context.Cause(l[0].Context()); !errors.Is(err, holdfast.ErrMaxHold) {
			t.Errorf("the lease ended with %v, want ErrMaxHold", err)
		}
	})
}
