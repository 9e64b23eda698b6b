package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/holdfast-go/holdfast/driver"
)

const latency = 10 * time.Millisecond

// fake is a backend that applies every operation, except on a few special names. For a
// poll, every lock is held with token 1.
type fake struct {
	Backend
	t             *testing.T
	notifications chan string // nil if there are none; "" breaks the listener, and NAME:VERSION is a value

	used atomic.Int64 // of 100 connections

	mu    sync.Mutex
	sizes map[string][]int // of the calls of each kind
}

func (f *fake) record(kind string, size int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sizes[kind] = append(f.sizes[kind], size)
}

// want checks the sizes of the calls that f makes during d.
func (f *fake) want(kind string, d time.Duration, want ...int) {
	f.t.Helper()
	if got := f.drain(kind, d); !slices.Equal(got, want) {
		f.t.Errorf("the %s calls had the sizes %v, want %v", kind, got, want)
	}
}

func (f *fake) drain(kind string, d time.Duration) []int {
	time.Sleep(d)
	synctest.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	defer delete(f.sizes, kind)
	return f.sizes[kind]
}

func (f *fake) Check(context.Context) (int, error)                     { return Version, nil }
func (f *fake) MaxPuts() int                                           { return MaxBatch }
func (f *fake) Close()                                                 {}
func (f *fake) Acquire(ctx context.Context, _ string, ops []*Op) error { return f.Renew(ctx, ops) }
func (f *fake) Release(ctx context.Context, ops []*Op) error           { return f.Renew(ctx, ops) }

func (f *fake) Renew(ctx context.Context, ops []*Op) error {
	f.record("write", len(ops))
	time.Sleep(latency)
	for i, op := range ops {
		if i > 0 && ops[i-1].Name >= op.Name {
			f.t.Errorf("%q follows %q in a batch", op.Name, ops[i-1].Name)
		}
		switch op.Applied = true; op.Name {
		case "blocked":
			return ErrConflict
		case "held":
			op.Applied, op.Row = op.Owner == "holder", Row{State: Held, Owner: "holder", Left: time.Hour}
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

func (f *fake) Sweep(context.Context, string) (string, error) {
	time.Sleep(latency)
	f.record("sweep", 1)
	return "", nil
}

func (f *fake) Poll(_ context.Context, names []string) (rows []Row, _ error) {
	f.record("poll", len(names))
	for _, name := range names {
		rows = append(rows, Row{Name: name, State: Held, Token: 1, Left: time.Hour, Watched: true})
	}
	return rows, nil
}

func (f *fake) Listen(ctx context.Context, ready func(), released func(string), written func(string, int64)) error {
	if f.notifications == nil {
		return errors.ErrUnsupported
	}
	defer f.record("unlisten", 1)
	for ready(); ; {
		select {
		case name := <-f.notifications:
			if name == "" {
				return driver.ErrUnavailable
			}
			if name, version, ok := strings.Cut(name, ":"); ok {
				n, _ := strconv.ParseInt(version, 10, 64)
				written(name, n)
				continue
			}
			released(name)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func run(t *testing.T, test func(*testing.T, *Store, *fake)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{t: t, sizes: make(map[string][]int)}
		s := New(f, driver.Profile{})
		defer s.Close(t.Context())
		test(t, s, f)
	})
}

// start runs f until it blocks, and later checks its result.
func start(t *testing.T, limit time.Duration, want error, f func(context.Context) error) {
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

func try(s *Store, name string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := s.Try(ctx, driver.Request{Name: name, Kind: driver.Mutex})
		return err
	}
}

func wait(s *Store, name string, token int64) func(context.Context) error {
	return func(ctx context.Context) error {
		return s.Wait(ctx, driver.Request{Name: name}, &driver.Busy{Left: time.Second, Seen: observation{token: token, state: Held, at: time.Now()}})
	}
}

func TestBatches(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		for _, name := range []string{"first", "c", "b", "a", "b"} {
			start(t, time.Second, nil, try(s, name))
		}
		start(t, latency/2, driver.ErrUnavailable, try(s, "leaves the queue"))
		start(t, latency*3/2, driver.ErrUnknown, try(s, "leaves in flight"))
		f.want("write", time.Second, 1, 4, 1)
	})
}

func TestTriesOfAHeldNameShareARefusal(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		start(t, time.Second, nil, try(s, "first"))
		for _, owner := range append(slices.Repeat([]string{"other"}, 200), "holder", "other") {
			go func() {
				_, err := s.Try(t.Context(), driver.Request{Name: "held", Kind: driver.Mutex, Owner: owner})
				busy, refused := errors.AsType[*driver.Busy](err)
				if owner == "holder" && err != nil || owner != "holder" && (!refused || busy.Owner != "holder") {
					t.Errorf("the request of %q returned %v", owner, err)
				}
			}()
			synctest.Wait()
		}
		f.want("write", time.Minute, 1, 1, 1)
	})
}

func TestReleasesWithoutGrantsHaveOwnBatches(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		for i, token := range []int64{1, 0, 1, 0} {
			start(t, time.Second, nil, func(ctx context.Context) error {
				_, err := s.Release(ctx, driver.Hold{Name: fmt.Sprint(i), Token: token})
				return err
			})
		}
		f.want("write", time.Second, 1, 1, 1, 1)
	})
}

func TestBadRowFailsAlone(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		for i := range 100 {
			start(t, time.Second, nil, try(s, fmt.Sprint(i)))
		}
		start(t, time.Second, driver.ErrCorrupt, try(s, "corrupt"))
		start(t, time.Second, driver.ErrUnknown, try(s, "blocked"))
		f.drain("write", 2*time.Second)
		f.want("write", time.Second)
	})
}

func TestSilentConnections(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		start(t, time.Hour, driver.ErrClosed, try(s, "silent"))
		for range 2 * MaxCalls { // A batch without callers gives up its slot.
			start(t, time.Second, nil, try(s, "a"))
			time.Sleep(time.Second)
			start(t, time.Second, nil, try(s, "a"))
			start(t, time.Second, driver.ErrUnknown, try(s, "silent"))
			time.Sleep(2 * time.Second)
		}
	})
}

func TestRenewalChunks(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		holds := make([]driver.Hold, 10_000)
		for i := range holds {
			holds[i] = driver.Hold{Name: fmt.Sprint(i), TTL: time.Duration(i)}
		}
		sent, renewed := time.Now(), 0
		s.Renew(t.Context(), holds, func(i int, v driver.Validity, err error) {
			if err == nil && v.Sent.Equal(sent) && v.TTL == holds[i].TTL {
				renewed++
			}
		})
		if renewed != len(holds) {
			t.Errorf("%d holds were renewed", renewed)
		}
		f.want("write", 0, slices.Repeat([]int{500}, 20)...)
	})
}

func TestOnePollForAllNames(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		for i := range 1000 {
			start(t, time.Minute, context.DeadlineExceeded, wait(s, fmt.Sprint(i), 1))
		}
		start(t, maxPoll, nil, wait(s, "has a new holder", 0))
		f.drain("poll", time.Second)
		f.want("poll", 450*time.Millisecond, 1000, 1000, 1000)
		f.drain("poll", time.Minute)
		f.want("poll", time.Minute)
	})
}

func TestListener(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		f.notifications = make(chan string)
		start(t, time.Minute, nil, wait(s, "a", 1))
		f.drain("poll", watchedPoll/2)
		f.want("poll", 2*watchedPoll, 1, 1)
		f.notifications <- ""
		if len(f.drain("poll", 2*maxPoll)) == 0 {
			t.Error("nothing polls after the listener has failed")
		}
		f.notifications <- "a"
		f.want("unlisten", 5*time.Second, 1, 1)
	})
}

func TestSweepsStopWhenIdle(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		for range 2 {
			f.want("sweep", time.Hour)
			start(t, time.Second, nil, try(s, "a"))
			f.want("sweep", time.Hour, slices.Repeat([]int{1}, passesAfterUse+1)...)
		}
	})
}

func TestSweeperLetsAnAbandonedStoreGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{t: t, sizes: make(map[string][]int)}
		s := New(f, driver.Profile{})
		if err := try(s, "a")(t.Context()); err != nil {
			t.Fatal(err)
		}
		ref := weak.Make(s)
		f.want("sweep", time.Second, 1)
		if runtime.GC(); ref.Value() != nil {
			t.Error("the store is still reachable")
		}
		f.want("sweep", time.Hour)
	})
}

func TestBlockedTableError(t *testing.T) {
	run(t, func(t *testing.T, s *Store, _ *fake) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		const want = "another transaction, such as a backup, blocks the lock table; wait for it or end it"
		if err := try(s, "blocked")(ctx); !errors.Is(err, driver.ErrUnavailable) || err.Error() != want {
			t.Errorf("got error %q, want ErrUnavailable with the text %q", err, want)
		}
	})
}
