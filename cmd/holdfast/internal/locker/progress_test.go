package locker

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/nesting"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// The status line keeps updating when the store does not respond.
func TestProgressWithUnresponsiveStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		defer lab.Close()
		c := lab.Client(nil)
		c.Partition()
		buf := new(strings.Builder)
		out := output.NewPrinter(buf)
		(&progress{out: out, client: c.Client, name: "k", start: time.Now()}).poll(t.Context())
		if want := "\rholdfast: waiting 1s for \"k\": the store is slow or unreachable\x1b[K"; buf.String() != want {
			t.Errorf("got %q, want %q", buf, want)
		}
	})
}

// heldStore reports every lock as held, and counts the inspections.
type heldStore struct {
	driver.Store
	inspections int
}

func (s *heldStore) Inspect(context.Context, string) ([]driver.Holding, error) {
	s.inspections++
	return []driver.Holding{{Owner: "other"}}, nil
}

func TestProgressPollsLessOften(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &heldStore{Store: memstore.NewServer().Store()}
		c, err := holdfast.New(store, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(t.Context())
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		buf := new(strings.Builder)
		(&progress{out: output.NewPrinter(buf), client: c, current: func() string { return "k" }, start: time.Now()}).run(ctx)
		if updates := strings.Count(buf.String(), "held by"); updates != 60 || store.inspections != 8 {
			t.Errorf("%d updates and %d inspections in a minute, want 60 and 8", updates, store.inspections)
		}
	})
}

// A poll just after the acquire must not report this run as the holder.
func TestProgressIgnoresOwnHold(t *testing.T) {
	buf := new(strings.Builder)
	out := output.NewPrinter(buf)
	out.JSON = true
	c, err := holdfast.Open(t.Context(), "memory:", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	l, err := c.Mutex("k", nil).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer l.Unlock()
	(&progress{out: out, client: c, name: "k"}).poll(t.Context())
	if buf.String() != "" {
		t.Errorf("output = %q, want none", buf)
	}
}

// A reader that has just joined other readers is no longer waiting.
func TestProgressIgnoresOwnSharedHold(t *testing.T) {
	s := memstore.NewServer().Store()
	r, stderr := newTestLocker(t, s)
	clitest.Request(t, s, driver.Read)
	l, err := r.Store.Client.RWMutex("k", nil).RLock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer l.Unlock()
	(&progress{out: r.Out, client: r.Store.Client, name: "k", kind: nesting.Kind{Shared: true}}).poll(t.Context())
	if stderr.Len() > 0 {
		t.Errorf("output = %q, want none", stderr)
	}
}
