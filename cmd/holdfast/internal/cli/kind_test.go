package cli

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
		newRunner := func(f runFlags) (*runner, *strings.Builder) {
			in, stderr := newTestInspector(t, server.Store())
			f.kindFlags, f.heldExit = kindFlags{limit: 3, permits: 2}, -1
			return &runner{out: in.out, store: in.store, name: "k", cursor: cursor{names: []string{"k"}}, argv: []string{"job"}, flags: f, start: time.Now()}, stderr
		}
		first, _ := newRunner(runFlags{maxHold: time.Hour, killGrace: 7 * time.Second})
		l, err := first.lock(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if l[0].Permits() != 2 || l[0].Margin() != 7*time.Second {
			t.Fatalf("got %d permits and a margin of %v, want 2 and 7s", l[0].Permits(), l[0].Margin())
		}

		second, stderr := newRunner(runFlags{wait: time.Minute})
		if _, err := second.lock(t.Context()); exit.Code(err) != exit.Timeout || !strings.HasSuffix(stderr.String(), "(waited 1m0s)\n") {
			t.Errorf("exit code %d and %q, want a timeout after a minute", exit.Code(err), stderr)
		}
		(&progress{out: second.out, client: second.store.client, name: "k", kind: second.flags.kindFlags, start: time.Now()}).poll(t.Context())
		if want := `waiting 0s for "k", 2 of 3 permits in use by pid `; !strings.Contains(stderr.String(), want) {
			t.Errorf("got %q, want %q", stderr, want)
		}

		time.Sleep(time.Hour)
		if err := context.Cause(l[0].Context()); !errors.Is(err, holdfast.ErrMaxHold) {
			t.Errorf("the lease ended with %v, want ErrMaxHold", err)
		}
	})
}
