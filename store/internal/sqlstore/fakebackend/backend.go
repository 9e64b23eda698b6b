// Package fakebackend has what the tests of the SQL store's packages share: a backend that records its
// calls, for use in testing/synctest.
package fakebackend

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// Latency is how long a Backend takes to write or to read values.
const Latency = 10 * time.Millisecond

// A Backend applies every operation, except on a few special names. For a
// poll, every lock is held with token 1.
type Backend struct {
	sqlstore.Backend
	t        *testing.T
	listener atomic.Pointer[sqlstore.Notices]

	Notifies bool
	Borrowed bool         // the pool is the application's
	Used     atomic.Int64 // of 100 connections

	mu    sync.Mutex
	sizes map[string][]int // of the calls of each kind
}

// New returns a backend that reports its failures to t.
func New(t *testing.T) *Backend { return &Backend{t: t, sizes: make(map[string][]int)} }

func (f *Backend) record(kind string, size int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sizes[kind] = append(f.sizes[kind], size)
}

// Want checks the sizes of the calls that f makes during d.
func (f *Backend) Want(kind string, d time.Duration, want ...int) {
	f.t.Helper()
	if got := f.Drain(kind, d); !slices.Equal(got, want) {
		f.t.Errorf("the %s calls had the sizes %v, want %v", kind, got, want)
	}
}

// Drain waits for d, and then returns and forgets the sizes of all calls of a kind.
func (f *Backend) Drain(kind string, d time.Duration) []int {
	synctest.Sleep(d)
	f.mu.Lock()
	defer f.mu.Unlock()
	defer delete(f.sizes, kind)
	return f.sizes[kind]
}

func (f *Backend) Check(context.Context) (int, error) { return sqlstore.Version, nil }
func (f *Backend) MaxPuts() int                       { return sqlstore.MaxBatch }
func (f *Backend) Close()                             {}

func (f *Backend) Acquire(ctx context.Context, _ string, ops []*sqlstore.Op) error {
	return f.Renew(ctx, ops)
}

func (f *Backend) Release(ctx context.Context, ops []*sqlstore.Op) error { return f.Renew(ctx, ops) }

func (f *Backend) Renew(ctx context.Context, ops []*sqlstore.Op) error {
	f.record("write", len(ops))
	time.Sleep(Latency)
	for i, op := range ops {
		if i > 0 && ops[i-1].Name >= op.Name {
			f.t.Errorf("%q follows %q in a batch", op.Name, ops[i-1].Name)
		}
		switch op.Applied = true; op.Name {
		case "blocked":
			return sqlstore.ErrConflict
		case "held":
			op.Applied, op.Row = op.Owner == "holder", sqlstore.Row{State: sqlstore.Held, Owner: "holder", Left: time.Hour}
		case "corrupt":
			return driver.ErrCorrupt
		case "silent":
			<-ctx.Done()
		}
	}
	if ctx.Err() != nil {
		return driver.ErrUnknown
	}
	return nil
}

func (f *Backend) Sweep(context.Context, string) (string, error) {
	time.Sleep(Latency)
	f.record("sweep", 1)
	return "", nil
}

func heldRow(name string) sqlstore.Row {
	return sqlstore.Row{Name: name, State: sqlstore.Held, Owner: "holder", Token: 1, Left: time.Hour, Watched: true}
}

func (f *Backend) Poll(_ context.Context, names []string) (rows []sqlstore.Row, _ error) {
	f.record("poll", len(names))
	for _, name := range names {
		rows = append(rows, heldRow(name))
	}
	return rows, nil
}

// Stand makes each ticket the first of its line.
func (f *Backend) Stand(_ context.Context, _ string, places []*sqlstore.Place) error {
	f.record("stand", len(places))
	for _, p := range places {
		p.Row, p.Arrival, p.Chained = heldRow(""), 1, true
	}
	return nil
}

func (f *Backend) Refresh(_ context.Context, ids []int64, _ time.Duration) (int, error) {
	f.record("refresh", len(ids))
	return len(ids), nil
}

func (*Backend) Leave(context.Context, []*sqlstore.Op) error { return nil }

func (f *Backend) Listen(_ context.Context, to sqlstore.Notices) error {
	if !f.Notifies {
		return errors.ErrUnsupported
	}
	f.listener.Store(&to)
	return nil
}

func (f *Backend) Unlisten(context.Context) error {
	f.listener.Store(nil)
	return nil
}

// Listener returns nil unless the client listens.
func (f *Backend) Listener() *sqlstore.Notices {
	synctest.Wait()
	return f.listener.Load()
}

func (f *Backend) PoolSize() int      { return 0 }
func (f *Backend) Full() bool         { return false }
func (f *Backend) IdleConns() int     { return 0 }
func (f *Backend) OwnsPool() bool     { return !f.Borrowed }
func (f *Backend) CloseIdle(keep int) { f.record("keep", keep) }

func (f *Backend) Connections(context.Context) (sqlstore.Connections, error) {
	f.record("count", 1)
	return sqlstore.Connections{Used: int(f.Used.Load()), Limit: 100}, nil
}

func (f *Backend) GetValues(ctx context.Context, names []string) ([]driver.Value, error) {
	f.record("get", len(names))
	if names[0] == "silent" {
		<-ctx.Done()
		return nil, driver.ErrUnknown
	}
	time.Sleep(Latency)
	return nil, nil
}

// PollValues finds version 1 for every name.
func (f *Backend) PollValues(_ context.Context, names []string) (map[string]int64, error) {
	f.record("poll values", len(names))
	versions := make(map[string]int64)
	for _, name := range names {
		versions[name] = 1
	}
	return versions, nil
}

func (*Backend) Pin(context.Context, []*sqlstore.Op) error { return nil }

// Life finds a life without a pause.
func (f *Backend) Life(context.Context) (sqlstore.Life, error) {
	f.record("life", 1)
	return sqlstore.Life{Since: 1, Now: time.Now().UnixMicro(), Current: true}, nil
}

func (*Backend) Aside(ctx context.Context, _ time.Duration) (context.Context, func()) {
	return ctx, func() {}
}

// Start runs f until it blocks, and later checks its result.
func Start(t *testing.T, limit time.Duration, want error, f func(context.Context) error) {
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), limit)
		defer cancel()
		if err := f(ctx); !errors.Is(err, want) {
			t.Errorf("a call limited to %v returned %v, want %v", limit, err, want)
		}
	}()
	synctest.Wait()
	t.Cleanup(synctest.Wait)
}
