package integration

import (
	"errors"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// newMonitoredEnv returns an environment on a new server, and a monitor of that server.
func newMonitoredEnv(t *testing.T, layout redisstore.Layout) (*testEnv, *redistest.Monitor) {
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), layout)
	return e, e.Monitor()
}

// sentCommands returns the names of the commands that clients have sent since the
// previous call. A registry write is reported as "record".
func sentCommands(m *redistest.Monitor) (commands []string) {
	for _, c := range m.Commands() {
		name := strings.ToLower(c.Args[0])
		switch {
		case c.From == "lua":
			continue
		case strings.HasPrefix(name, "eval") && strings.Contains(strings.Join(c.Args, " "), "{hf:clients}:"):
			name = "record"
		case isWatch(c):
			name = "watch"
		case isRefresh(c):
			name = "refresh"
		}
		commands = append(commands, name)
	}
	return commands
}

// isRefresh reports whether c is the request with which a client keeps its tickets each second.
func isRefresh(c redistest.Command) bool {
	return len(c.Args) > 1 && (c.Args[1] == script.Refresh.SHA() || c.Args[1] == script.Refresh.Text())
}

// isWatch reports whether c is the request with which a holder checks its server each second.
func isWatch(c redistest.Command) bool {
	return len(c.Args) == 5 && strings.HasSuffix(c.Args[3], ":life")
}

// TestCommandsPerLock checks that Lock and Unlock send one command each. On a server that
// is in use, a client adds only the handshake and two updates of the registry.
func TestCommandsPerLock(t *testing.T) {
	// The test is not parallel, because Close gives the registry only a second.
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		t.Run(string(layout), func(t *testing.T) {
			e, m := newMonitoredEnv(t, layout)
			earlier := e.open()
			e.unlock(e.lock(earlier, "name", nil))
			e.noError(nil, earlier.Close(t.Context()))
			sentCommands(m)

			locks, store := openStore(t, e.url(e.Addr()), *longTimeout)
			testhook.PauseRegistry(store) // see TestShortHoldsAreNotListed in package registry
			e.checkCycle(m, locks, []string{"hello", "eval", "record", "evalsha", "evalsha"})
			for range 100 {
				e.checkCycle(m, locks, []string{"evalsha", "evalsha"})
			}
			e.noError(nil, locks.Close(t.Context()))
			if got := sentCommands(m); !slices.Equal(got, []string{"record"}) {
				t.Errorf("Close sent %q, want one update of the registry", got)
			}
		})
	}
}

// checkCycle locks and unlocks once, and checks the commands sent.
func (e *testEnv) checkCycle(m *redistest.Monitor, locks *holdfast.Client, want []string) {
	e.Helper()
	e.unlock(e.lock(locks, "name", nil))
	got := sentCommands(m)
	if !slices.Equal(got, want) {
		e.Fatalf("a cycle sent %q, want %q", got, want)
	}
}

// TestMemoryPerLock counts for the whole process, go-redis included, so it does not run in
// parallel.
func TestMemoryPerLock(t *testing.T) {
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	locks, store := openStore(t, e.URL(), *longTimeout)
	testhook.PauseRegistry(store)
	options := &holdfast.MutexOptions{TTL: time.Hour}
	lock := func(name string) *holdfast.Lease {
		lease, err := locks.Mutex(name, options).Lock(t.Context())
		e.noError(nil, err)
		return lease
	}
	leases := make([]*holdfast.Lease, 1000)
	before, goroutines := liveHeap(), runtime.NumGoroutine()
	for i := range leases {
		leases[i] = lock("order:" + strconv.Itoa(i))
	}
	size, added := (liveHeap()-before)/len(leases), runtime.NumGoroutine()-goroutines
	if size > 1700 || added > 5 {
		t.Errorf("%d bytes per held lock and %d goroutines in all, want at most 1700 and 5", size, added)
	}
	t.Logf("%d bytes", size)
	for _, lease := range leases {
		e.unlock(lease)
	}
}

func liveHeap() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // a sync.Pool survives one collection
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// Operators alert on the server's error count, so normal use must not raise it.
func TestContentionCausesNoServerErrors(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		defer e.unlock(e.lock(e.open(), "k", longTTL))
		other := e.open()
		if _, err := other.Mutex("k", nil).TryLock(e.Context()); !errors.Is(err, holdfast.ErrHeld) {
			e.Fatalf("TryLock: %v, want ErrHeld", err)
		}
		e.holder(other, "k")
		if stats := e.Do("INFO", "errorstats").(string); strings.Contains(stats, "errorstat_ERR") {
			e.Errorf("the server has counted errors:\n%s", stats)
		}
	})
}
