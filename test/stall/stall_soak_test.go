//go:build soak && unix

package stall

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/sample"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

// waiterEnv makes the test binary run as a waiter. Its value is "STORE NUMBER URL".
const waiterEnv = "HOLDFAST_STALL_WAITER"

func TestMain(m *testing.M) {
	if args := strings.SplitN(os.Getenv(waiterEnv), " ", 3); len(args) == 3 {
		number, _ := strconv.Atoi(args[1])
		list := boundedStores()
		s := list[slices.IndexFunc(list, func(s store) bool { return s.Name == args[0] })]
		fmt.Println(runWaiter(s, number, args[2]))
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// runWaiter is the process with the given number, which waits in many rows. It should never return.
func runWaiter(s store, number int, url string) error {
	c, err := holdfast.Open(context.Background(), url, &holdfast.Options{Timeout: testutil.Timeout})
	if err != nil {
		return err
	}
	ended := make(chan error)
	for _, r := range rowsOf(s) {
		first := number * s.waitersPerProcess()
		for range min(r.waiters-first, s.waitersPerProcess()) {
			go func() {
				_, err := r.acquire(context.Background(), c, r.failing, false)
				ended <- fmt.Errorf("%s: the wait ended: %v", r.name(), err)
			}()
		}
	}
	return <-ended
}

// A free lock reaches a live waiter within the store's bound, counted from the release, which
// follows the last failure.
func TestFailedWaiters(t *testing.T) {
	for _, s := range sample.Pick(t.Name(), 2, boundedStores()) {
		t.Run(s.Name, func(t *testing.T) {
			t.Run("frozen", func(t *testing.T) { run(t, s, freeze) })
			t.Run("killed", func(t *testing.T) { run(t, s, kill) })
		})
	}
}

func freeze(t *testing.T, url string, waiters []*servertest.Process) {
	stop := func() {
		for _, p := range waiters {
			servertest.Check(t, p.Freeze())
		}
		for _, p := range waiters {
			_, err := syscall.Wait4(p.Pid(), nil, syscall.WUNTRACED, nil)
			servertest.Check(t, err)
		}
	}
	if dir, ok := strings.CutPrefix(url, "sqlite:"); ok {
		outsideWrites(t, dir, stop)
	} else {
		stop()
	}
}

func kill(_ *testing.T, _ string, waiters []*servertest.Process) {
	var wg sync.WaitGroup
	for _, p := range waiters {
		wg.Go(p.Kill)
	}
	wg.Wait()
}

func run(t *testing.T, s store, fail func(*testing.T, string, []*servertest.Process)) {
	url, rows := s.Start(t).URL, rowsOf(s)
	holder, live := open(t, url), open(t, url)
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	held := make([]lease, len(rows))
	for i, r := range rows {
		var err error
		held[i], err = r.acquire(ctx, holder, r.failing.holder(), false)
		servertest.Check(t, err)
	}
	var waiters []*servertest.Process
	awaitTickets := func(r row, n int) {
		if n = s.tickets(r, n); n == 0 {
			return
		}
		testutil.Eventually(t, fmt.Sprintf("%s has %d tickets", r.name(), n), func() bool {
			for i, l := range held {
				if err := l.Check(); err != nil {
					t.Fatalf("the holder of %s: %v", rows[i].name(), err)
				}
			}
			for _, p := range waiters {
				if !p.Running() {
					t.Fatalf("a waiter has exited: %s", p.Log())
				}
			}
			time.Sleep(10 * time.Millisecond) // listing is expensive
			ws, _ := holder.Waiters(ctx, r.name())
			return len(ws) >= n
		})
	}
	const group = 10 // more at once could overload the store
	for started := 0; started < maxWaiters; started += group {
		for range group / s.waitersPerProcess() {
			waiters = append(waiters, startWaiter(t, s, len(waiters), url))
		}
		for _, r := range rows {
			if r.waiters > started {
				awaitTickets(r, min(r.waiters, started+group))
			}
		}
	}
	granted := make([]chan time.Time, len(rows))
	arrive := func(i int) {
		wg.Go(func() {
			if err := rows[i].await(ctx, live); err == nil {
				granted[i] <- time.Now()
			} else if ctx.Err() == nil {
				t.Errorf("%s: %v", rows[i].name(), err)
			}
		})
	}
	for i, r := range rows {
		granted[i] = make(chan time.Time, 1)
		if r.arrival == early {
			arrive(i)
			awaitTickets(r, r.waiters+1)
		}
	}

	fail(t, url, waiters)
	results := make([]string, len(rows))
	var measuring sync.WaitGroup
	for i, r := range rows {
		measuring.Go(func() {
			time.Sleep(r.hold)
			if err := held[i].Unlock(); err != nil {
				t.Errorf("%s: %v", r.name(), err)
			}
			released, bound := time.Now(), s.boundFor(r)
			if r.arrival != early {
				arrive(i)
			}
			select {
			case at := <-granted[i]:
				stall := max(at.Sub(released), 0)
				if results[i] = fmt.Sprintf("%5.2fs %s", stall.Seconds(), r.name()); stall <= bound {
					return
				}
			case <-time.After(2 * bound):
				results[i] = fmt.Sprintf(" >%v %s", 2*bound, r.name())
			}
			t.Errorf("%s: the free lock stayed unused for more than %v", r.name(), bound)
		})
	}
	measuring.Wait()
	t.Logf("stalls:\n%s", strings.Join(results, "\n"))
}

func startWaiter(t *testing.T, s store, number int, url string) *servertest.Process {
	program, err := os.Executable()
	servertest.Check(t, err)
	env := []string{fmt.Sprintf("%s=%s %d %s", waiterEnv, s.Name, number, url), "GOMAXPROCS=1"}
	return servertest.Start(t, &servertest.Process{Path: program, Dir: t.TempDir(), Env: env})
}

// await is the live waiter.
func (r row) await(ctx context.Context, c *holdfast.Client) error {
	for {
		_, err := r.acquire(ctx, c, r.live, r.arrival == polling)
		if r.arrival != polling || !errors.Is(err, holdfast.ErrHeld) {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}
