package integration

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

func TestCommandsPerReadWriteLock(t *testing.T) {
	t.Parallel()
	e, m := newMonitoredEnv(t, redisstore.HashLayout)
	c, store := openStore(t, e.url(e.Addr()), *longTimeout)
	testhook.PauseRegistry(store)
	e.unlock(e.lock(c, "k", nil))
	sentCommands(m)
	for _, lock := range []func(*holdfast.Client, string, *holdfast.RWMutexOptions) *holdfast.Lease{e.rlock, e.wlock, e.rlock} {
		e.unlock(lock(c, "k", nil))
		if got := sentCommands(m); !slices.Equal(got, []string{"evalsha", "evalsha"}) {
			t.Errorf("a cycle sent %q, want one script call each way", got)
		}
	}
}

// No operation scans the readers. More than 1,000 must not look like a user's hash either.
func TestCostAmongReaders(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, slowClock), redisstore.HashLayout)
	store := e.newStore()
	testhook.PauseRegistry(store)
	for range 1100 {
		e.newWaiterAs(driver.Read, store, time.Hour).acquire()
	}
	e.noError(nil, store.Ping(t.Context())) // Otherwise the periodic handshake may be counted.
	m := e.Monitor()
	check := func(what string) {
		t.Helper()
		commands := m.Commands()
		if len(commands) > 30 || slices.ContainsFunc(commands, func(c redistest.Command) bool { return c.Args[0] == "HKEYS" }) {
			t.Errorf("%s ran %d commands: %.500v", what, len(commands), fmt.Sprint(commands))
		}
	}
	for _, queued := range []bool{false, true} {
		hold := e.newWaiterAs(driver.Read, store, 2*time.Hour).acquire().Hold
		check("an acquire")
		for _, kind := range []driver.Kind{driver.Write, driver.Mutex} {
			w := e.newWaiterAs(kind, store, time.Hour)
			w.Queue = queued
			if w.try(); w.busy == nil || w.busy.Kind != driver.Read {
				t.Fatalf("a %v request got %+v, want Busy", kind, w.busy)
			}
			check("a refused acquire")
		}
		store.Renew(t.Context(), []driver.Hold{hold}, func(_ int, _ driver.Validity, err error) { e.noError(nil, err) })
		check("a renewal")
		e.noError(store.Release(t.Context(), hold))
		check("a release")
		e.checkTTL(e.key("k"), time.Hour)
	}
	if stats := e.Do("INFO", "errorstats").(string); strings.Contains(stats, "errorstat_ERR") {
		t.Errorf("the server has counted errors:\n%s", stats)
	}
}

// Each waiting reader is called once, not again for each reader that proceeds before it.
func TestReadersAreCalledOnce(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, slowClock), redisstore.HashLayout)
	store := e.newStore()
	testhook.PauseRefreshes(store)
	writer := e.newWaiterAs(driver.Write, store, time.Hour).acquire()
	var readers []*waiter
	for range 40 {
		readers = append(readers, e.newWaiterAs(driver.Read, store, time.Hour).enqueue())
	}
	e.newWaiterAs(driver.Write, store, time.Hour).enqueue()
	late := e.newWaiterAs(driver.Read, store, time.Hour).enqueue()
	m := e.Monitor()
	e.noError(store.Release(t.Context(), writer.Hold))
	if late.try(); late.busy == nil {
		t.Error("a reader has passed a writer that waits behind many readers")
	}
	for _, r := range slices.Backward(readers) {
		r.wait()
		r.acquire()
	}
	calls := 0
	for _, c := range m.Commands() {
		if c.Args[0] == "PUBLISH" && strings.Contains(c.Args[2], " try ") {
			calls++
		}
	}
	if calls != len(readers) {
		t.Errorf("%d messages for %d readers", calls, len(readers))
	}
}

// Readers that were called together acquire in any order, and none may scan the others.
func TestCalledReadersDoNotScanTheQueue(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, slowClock), redisstore.HashLayout)
	store := e.newStore()
	testhook.PauseRegistry(store)
	testhook.PauseRefreshes(store)
	writer := e.newWaiterAs(driver.Write, store, time.Hour).acquire()
	var readers []*waiter
	for range 200 {
		readers = append(readers, e.newWaiterAs(driver.Read, store, time.Hour).enqueue())
	}
	e.noError(store.Release(t.Context(), writer.Hold))
	m := e.Monitor()
	for _, r := range []*waiter{readers[199], readers[100], readers[150], e.newWaiterAs(driver.Read, store, time.Hour)} {
		r.acquire()
		members := 0
		for _, c := range m.Commands() {
			if c.Args[0] == "ZRANGE" {
				from, _ := strconv.Atoi(c.Args[2])
				to, _ := strconv.Atoi(c.Args[3])
				members += max(to-from+1, 1)
			}
		}
		if members > 30 {
			t.Errorf("an acquire read %d members of sorted sets", members)
		}
	}
}

// The operations of a batch share what they know about a lock. Random batches must leave
// the same state as single requests would.
func TestReadersInBatches(t *testing.T) {
	t.Parallel()
	e, monitor := newMonitoredEnv(t, redisstore.HashLayout)
	m := newMergeEnv(t, e.url(e.Addr()))
	random := rand.New(rand.NewPCG(1, 2))
	held := map[string][]driver.Request{"a": nil, "b": nil}
	var lastTokens [2]int64
	for range 25 {
		m.ctx = waitContext(t) // all batches together may take longer on a busy machine
		var ops []func()
		var tokens [2][]*int64
		n := 0
		for range 12 {
			if random.IntN(5) == 0 {
				n = 1 - n
			}
			name := "ab"[n : n+1]
			switch readers, choice := held[name], random.IntN(10); {
			case choice == 0 && len(readers) > 0:
				ops = append(ops, m.try(readers[0], nil)) // a duplicate
			case choice < 6 && len(readers) > 0:
				i := random.IntN(len(readers))
				h := driver.Hold{Name: name, Kind: driver.Read, Owner: readers[i].Owner}
				held[name] = slices.Delete(readers, i, i+1)
				ops = append(ops, func() {
					if got, err := m.store.Release(m.ctx, h); err != nil || !got.Freed {
						t.Errorf("Release = %+v, %v", got, err)
					}
				})
			default:
				r, token := m.request(name), new(int64)
				r.Kind, r.Fair, r.TTL = driver.Read, true, time.Duration(1+random.IntN(4))*time.Hour
				held[name], tokens[n] = append(readers, r), append(tokens[n], token)
				ops = append(ops, func() {
					g, err := m.store.Try(m.ctx, r)
					*token = g.Last
					e.noError(nil, err)
				})
			}
		}
		e.noError(nil, m.store.Ping(t.Context())) // Otherwise the periodic handshake may be counted.
		sentCommands(monitor)
		m.together(ops...)
		// On a busy machine, the test lasts until the subscription's ping is due.
		got := slices.DeleteFunc(sentCommands(monitor), func(c string) bool { return c == "ping" })
		if !slices.Equal(got, []string{"evalsha"}) {
			t.Fatalf("the batch sent %q, want one script call", got)
		}
		for n, name := range slices.Sorted(maps.Keys(held)) {
			for _, token := range tokens[n] {
				e.checkIncreasing(lastTokens[n], *token)
				lastTokens[n] = *token
			}
			e.checkReaders(name, held[name])
		}
	}
	for _, r := range slices.Concat(held["a"], held["b"]) {
		e.noError(m.store.Release(m.ctx, driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner}))
	}
	e.checkNoLockKeys()
}

// checkReaders checks that a lock has exactly the given readers, and expires with the last.
func (e *testEnv) checkReaders(name string, readers []driver.Request) {
	e.Helper()
	var owners []string
	var longest time.Duration
	for _, r := range readers {
		owners, longest = append(owners, r.Owner), max(longest, r.TTL)
		e.checkTTL(e.timeoutKey(name, r.Owner), r.TTL)
	}
	if slices.Sort(owners); !slices.Equal(e.rwFields(name), owners) {
		e.Fatalf("%s has the readers %q, want %q", name, e.rwFields(name), owners)
	}
	if len(readers) > 1 {
		e.checkTTL(e.slotPrefix(name)+":hf:holds", longest)
	}
	if len(readers) > 0 {
		e.checkTTL(e.key(name), longest)
	}
}

// The holds of one call of Renew need one script call for the mutexes and one for the rest.
func TestRenewMixedKinds(t *testing.T) {
	t.Parallel()
	e, m := newMonitoredEnv(t, redisstore.HashLayout)
	store := e.newStore()
	testhook.PauseRegistry(store)
	var holds []driver.Hold
	for i, kind := range []driver.Kind{driver.Read, driver.Mutex, driver.Write, driver.Mutex, driver.Read} {
		w := e.newWaiterAs(kind, store, 10*time.Minute)
		w.Name = fmt.Sprint("k", i)
		holds = append(holds, w.acquire().Hold)
		holds[i].TTL = time.Hour
	}
	sentCommands(m)
	store.Renew(t.Context(), holds, func(_ int, _ driver.Validity, err error) { e.noError(nil, err) })
	if got := slices.DeleteFunc(sentCommands(m), func(c string) bool { return c != "evalsha" }); len(got) != 2 {
		t.Errorf("Renew made %d script calls, want 2", len(got))
	}
	for _, h := range holds {
		e.checkTTL(e.key(h.Name), time.Hour)
	}
}
