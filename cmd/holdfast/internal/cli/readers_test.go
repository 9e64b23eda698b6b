package cli

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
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

// request asks for the lock "k" on behalf of a new client, which then does nothing more.
func request(t *testing.T, s driver.Store, kind driver.Kind) {
	t.Helper()
	r := driver.Request{
		Name: "k", Kind: kind, Owner: ownerid.NewClientID() + ":1", TTL: time.Hour,
		Queue: true, Fair: true, NotAfter: time.Now().Add(time.Minute),
	}
	_, err := s.Try(t.Context(), r)
	if _, busy := errors.AsType[*driver.Busy](err); err != nil && !busy {
		t.Fatal(err)
	}
}

// newTestInspector returns an inspector of s and its standard error.
func newTestInspector(t *testing.T, s driver.Store) (*inspector, *strings.Builder) {
	t.Helper()
	c, err := holdfast.New(s, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close(context.Background()) })
	stderr := new(strings.Builder)
	return &inspector{out: output.NewPrinter(stderr), store: &store{client: c, displayURL: "memory:"}}, stderr
}

// runShow returns the standard output and the error of "holdfast show k". It replaces
// os.Stdout, so the test must not be parallel.
func runShow(t *testing.T, in *inspector) (string, error) {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "stdout"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	defer func(old *os.File) { os.Stdout = old }(os.Stdout)
	os.Stdout = f
	showErr := in.showLock(t.Context(), "k")
	stdout, err := os.ReadFile(f.Name())
	if err != nil {
		t.Fatal(err)
	}
	return string(stdout), showErr
}

// reservedStore has waiters and no holder, like a store without direct hand-off.
type reservedStore struct {
	driver.Store
	tickets []driver.Ticket
}

func (s reservedStore) Try(context.Context, driver.Request) (driver.Grant, error) {
	return driver.Grant{}, &driver.Busy{Owner: s.tickets[0].Owner, Kind: s.tickets[0].Kind}
}

func (reservedStore) Inspect(context.Context, string) ([]driver.Holding, error) { return nil, nil }

func (s reservedStore) Tickets(context.Context, string) ([]driver.Ticket, error) {
	return s.tickets, nil
}

// Run, show and unlock all name the waiter for which a free lock is reserved.
func TestReservedLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first, second := ownerid.NewClientID()+":1", ownerid.NewClientID()+":1"
		in, stderr := newTestInspector(t, reservedStore{memstore.NewServer().Store(), []driver.Ticket{
			{Kind: driver.Write, Owner: first, Client: driver.ClientInfo{Host: "web", PID: 7}},
			{Kind: driver.Read, Owner: second},
		}})
		const reserved = "reserved for its first waiter, pid 7 on web"
		check := func(command string, err error, code int, text string) {
			t.Helper()
			if exit.Code(err) != code || !strings.Contains(text, reserved) {
				t.Errorf("%s: exit code %d and %q, want %d and %q", command, exit.Code(err), text, code, reserved)
			}
		}

		r := &runner{out: in.out, store: in.store, name: "k", cursor: cursor{names: []string{"k"}}, argv: []string{"job"}, flags: runFlags{kindFlags: kindFlags{shared: true}, noWait: true, heldExit: -1}}
		_, err := r.lock(t.Context())
		check("run", err, exit.Held, stderr.String())

		err = (&unlocker{inspector: *in, yes: true}).unlock(t.Context(), "k")
		check("unlock", err, exit.NotHeld, errorText(err))

		stdout, err := runShow(t, in)
		check("show", err, exit.NotHeld, errorText(err))
		if lines := strings.Split(stdout, "\n"); len(lines) != 4 || !strings.Contains(lines[1], " write ") || !strings.Contains(lines[2], " read ") {
			t.Errorf("show printed\n%swant a writer and a reader", stdout)
		}

		stderr.Reset()
		in.json, in.out.JSON = true, true
		stdout, err = runShow(t, in)
		check("show --json", err, exit.NotHeld, stderr.String())
		var e output.Event
		if err := json.Unmarshal([]byte(stderr.String()), &e); err != nil || stdout != "" || !e.Reserved || len(e.Queue) != 2 ||
			e.Queue[0].Client.Owner != ownerid.Short(first) || e.Queue[1].Client.Owner != ownerid.Short(second) {
			t.Errorf("show --json printed %q and %s (%v), want only an event with both waiters", stdout, stderr, err)
		}
	})
}

// queuelessStore can be inspected, but has no list of waiters.
type queuelessStore struct {
	driver.Store
	driver.Inspector
}

// failingQueueStore cannot read its list of waiters.
type failingQueueStore struct{ queuelessStore }

func (failingQueueStore) Tickets(context.Context, string) ([]driver.Ticket, error) {
	return nil, driver.ErrUnavailable
}

func TestShowWithoutQueue(t *testing.T) {
	for _, fails := range []bool{false, true} {
		mem := driver.Store(memstore.NewServer().Store())
		request(t, mem, driver.Mutex)
		s := driver.Store(queuelessStore{mem, mem.(driver.Inspector)})
		if fails {
			s = failingQueueStore{s.(queuelessStore)}
		}
		in, stderr := newTestInspector(t, s)
		stdout, err := runShow(t, in)
		if err != nil || !strings.Contains(stdout, "state    held") || (stderr.Len() > 0) != fails {
			t.Errorf("the queue fails: %v; show = %v with\n%s%s", fails, err, stdout, stderr)
		}
	}
}

// A reader that has just joined other readers is no longer waiting.
func TestProgressIgnoresOwnSharedHold(t *testing.T) {
	s := memstore.NewServer().Store()
	in, stderr := newTestInspector(t, s)
	request(t, s, driver.Read)
	l, err := in.store.client.RWMutex("k", nil).RLock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer l.Unlock()
	(&progress{out: in.out, client: in.store.client, name: "k", kind: kindFlags{shared: true}}).poll(t.Context())
	if stderr.Len() > 0 {
		t.Errorf("output = %q, want none", stderr)
	}
}

// scriptedBreaker answers each revocation with the next of errs. With ErrGone, the hold ends.
type scriptedBreaker struct {
	queuelessStore
	errs []error
}

func (s *scriptedBreaker) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	err := s.errs[0]
	s.errs = s.errs[1:]
	if errors.Is(err, driver.ErrUnavailable) {
		return err
	}
	return errors.Join(err, s.Store.(driver.Breaker).Break(ctx, name, owner, token, now || err != nil))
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
			in, stderr := newTestInspector(t, &scriptedBreaker{queuelessStore{mem, mem.(driver.Inspector)}, tt.errs})
			for range tt.errs {
				request(t, mem, driver.Read)
			}
			err := (&unlocker{inspector: *in, yes: true}).unlock(t.Context(), "k")
			if got := stderr.String() + errorText(err); exit.Code(err) != tt.code || !strings.Contains(got, tt.want) {
				t.Errorf("%v: exit code %d and %q, want %d and %q", tt.errs, exit.Code(err), got, tt.code, tt.want)
			}
		})
	}
}
