package inspectcmd

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// newTestInspector returns an inspector of s and its standard error.
func newTestInspector(t *testing.T, s driver.Store) (*inspector, *strings.Builder) {
	out, stderr := clitest.NewPrinter()
	in := &inspector{Out: out}
	in.Store = clitest.Open(t, s)
	return in, stderr
}

// runShow returns the standard output and the error of "holdfast show k".
func runShow(t *testing.T, in *inspector) (string, error) {
	t.Helper()
	return captureStdout(t, func() error { return in.showLock(t.Context(), "k") })
}

// captureStdout returns the standard output and the error of fn. It replaces os.Stdout, so the
// test must not be parallel.
func captureStdout(t *testing.T, fn func() error) (string, error) {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "stdout"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	defer func(old *os.File) { os.Stdout = old }(os.Stdout)
	os.Stdout = f
	fnErr := fn()
	stdout, err := os.ReadFile(f.Name())
	if err != nil {
		t.Fatal(err)
	}
	return string(stdout), fnErr
}

func TestShowNamesTheWaiterOfAReservedLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, tickets := clitest.NewReservedStore()
		in, stderr := newTestInspector(t, s)
		check := func(command string, err error, text string) {
			t.Helper()
			if exit.Code(err) != exit.NotHeld || !strings.Contains(text, clitest.Reserved) {
				t.Errorf("%s: exit code %d and %q, want %d and %q", command, exit.Code(err), text, exit.NotHeld, clitest.Reserved)
			}
		}

		stdout, err := runShow(t, in)
		check("show", err, clitest.ErrorText(err))
		if lines := strings.Split(stdout, "\n"); len(lines) != 4 || !strings.Contains(lines[1], " write ") || !strings.Contains(lines[2], " read ") {
			t.Errorf("show printed\n%swant a writer and a reader", stdout)
		}

		stderr.Reset()
		in.JSON, in.Out.JSON = true, true
		stdout, err = runShow(t, in)
		check("show --json", err, stderr.String())
		var e output.Event
		if err := json.Unmarshal([]byte(stderr.String()), &e); err != nil || stdout != "" || !e.Reserved || len(e.Queue) != 2 ||
			e.Queue[0].Client.Owner != ownerid.Short(tickets[0].Owner) || e.Queue[1].Client.Owner != ownerid.Short(tickets[1].Owner) {
			t.Errorf("show --json printed %q and %s (%v), want only an event with both waiters", stdout, stderr, err)
		}
	})
}

// queuelessStore fails to list its waiters.
type queuelessStore struct {
	driver.Store
	err error
}

func (s queuelessStore) Tickets(context.Context, string) ([]driver.Ticket, error) { return nil, s.err }

func TestShowWithoutQueue(t *testing.T) {
	for _, fails := range []bool{false, true} {
		mem := driver.Store(memstore.NewServer().Store())
		clitest.Request(t, mem, driver.Mutex)
		s := queuelessStore{mem, driver.ErrRefused}
		if fails {
			s.err = driver.ErrUnavailable
		}
		in, stderr := newTestInspector(t, s)
		stdout, err := runShow(t, in)
		if err != nil || !strings.Contains(stdout, "state        held") || (stderr.Len() > 0) != fails {
			t.Errorf("the queue fails: %v; show = %v with\n%s%s", fails, err, stdout, stderr)
		}
	}
}
