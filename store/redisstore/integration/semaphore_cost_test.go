package integration

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// ticketMessages returns the messages that the commands have published.
func ticketMessages(commands []redistest.Command) (messages []string) {
	for _, c := range commands {
		if c.Args[0] == "PUBLISH" {
			messages = append(messages, c.Args[2])
		}
	}
	return messages
}

// checkCheap checks that the commands are few, and that none reads a whole sorted set.
func checkCheap(t *testing.T, what string, commands []redistest.Command, most int) {
	t.Helper()
	scans := func(c redistest.Command) bool {
		return c.Args[0] == "ZRANGE" && c.Args[2] != "-1" && c.Args[3] == "-1"
	}
	if len(commands) > most || slices.ContainsFunc(commands, scans) {
		t.Errorf("%s ran %d commands, want at most %d: %.3000v", what, len(commands), most, fmt.Sprint(commands))
	}
}

func TestCommandsPerPermit(t *testing.T) {
	t.Parallel()
	e, m := newMonitoredEnv(t, redisstore.HashLayout)
	c, store := openStore(t, e.url(e.Addr()), *longTimeout)
	testhook.PauseRegistry(store)
	e.unlock(e.lock(c, "k", nil))
	cycle := func() { e.noError(nil, c.Semaphore("k", 3, nil).Do(t.Context(), 2, noop)) }
	sentCommands(m)
	cycle()
	if got := sentCommands(m); !slices.Equal(got, []string{"evalsha", "evalsha"}) {
		t.Errorf("a cycle sent %q, want one script call each way", got)
	}
	cycle()
	checkCheap(t, "a cycle", m.Commands(), 16)
}

func TestCostAmongPermitHolders(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	store := e.newStore()
	testhook.PauseRegistry(store)
	for range 200 {
		e.newPermitWaiter(store, 1, 201, time.Hour).acquire()
	}
	m := e.Monitor()
	hold := e.newPermitWaiter(store, 1, 201, 2*time.Hour).acquire().Hold
	checkCheap(t, "an acquire", m.Commands(), 20)
	w := e.newPermitWaiter(store, 1, 201, time.Hour)
	w.Queue = false
	if w.try(); w.busy == nil {
		t.Fatal("the limit is exceeded")
	}
	checkCheap(t, "a refused acquire", m.Commands(), 20)
	store.Renew(t.Context(), []driver.Hold{hold}, func(_ int, _ driver.Validity, err error) { e.noError(nil, err) })
	checkCheap(t, "a renewal", m.Commands(), 20)
	e.noError(store.Release(t.Context(), hold))
	checkCheap(t, "a release", m.Commands(), 20)
	e.checkTTL(e.key("k"), time.Hour)
	if stats := e.Do("INFO", "errorstats").(string); strings.Contains(stats, "errorstat_ERR") {
		t.Errorf("the server has counted errors:\n%s", stats)
	}
}

// A release hands its permits to the tickets that fit. It sends one message for each, and
// their clients send nothing.
func TestPermitsAreHandedOn(t *testing.T) {
	// The test is not parallel, because the client trusts a notification only for the reservation.
	e := newEnv(t, redistest.Start(t, slowClock), redisstore.HashLayout)
	store := e.newStore()
	testhook.PauseRefreshes(store)
	testhook.PauseRegistry(store)
	holder := e.newPermitWaiter(store, 3, 3, time.Hour)
	holder.acquire()
	var waiters []*waiter
	for range 40 {
		waiters = append(waiters, e.newPermitWaiter(store, 1, 3, firstTerm).enqueue())
	}
	for _, w := range waiters[:3] {
		w.try() // The reservation counts from the latest request.
	}
	m := e.Monitor()
	e.release(holder)
	commands := m.Commands()
	checkCheap(t, "a release", commands, 60)
	if got := ticketMessages(commands); len(got) != 3 {
		t.Errorf("the messages are %q, want three", got)
	}
	for _, w := range waiters[:3] {
		w.wait()
		w.Handoff = true
		w.acquire()
	}
	if got := sentCommands(m); slices.Contains(got, "evalsha") {
		t.Errorf("the waiters sent %q", got)
	}
	e.checkPermits("k", waiters[0].Request, waiters[1].Request, waiters[2].Request)
}

// The operations of a batch share what they know about a semaphore. Random batches must leave
// the same state as single requests would.
func TestPermitsInBatches(t *testing.T) {
	t.Parallel()
	const limit = 6
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	m := newMergeEnv(t, e.url(e.Addr()))
	random := rand.New(rand.NewPCG(1, 2))
	held, tokens := map[string][]driver.Request{}, map[string][]*int64{}
	for batch := range 16 {
		m.ctx = waitContext(t) // all batches together may take longer on a busy machine
		var ops []func()
		for range 12 {
			name := []string{"a", "a", "a", "b"}[random.IntN(4)]
			holds, choice := held[name], random.IntN(10)
			if choice == 0 && len(holds) > 0 {
				ops = append(ops, m.try(holds[0], nil)) // a duplicate
				continue
			} else if choice < 4 && len(holds) > 0 {
				i := random.IntN(len(holds))
				h := driver.Hold{Name: name, Kind: driver.Permit, Owner: holds[i].Owner}
				held[name] = slices.Delete(holds, i, i+1)
				ops = append(ops, func() {
					if got, err := m.store.Release(m.ctx, h); err != nil || !got.Freed {
						t.Errorf("Release = %+v, %v", got, err)
					}
				})
				continue
			}
			r := m.request(name)
			r.Kind, r.Fair, r.TTL = driver.Permit, true, time.Duration(1+random.IntN(4))*time.Hour
			r.Permits, r.Capacity = 1+random.IntN(3), limit
			if batch%4 > 1 { // similar requests take a shorter path
				r.Permits, r.TTL = 1, time.Duration(1+random.IntN(4)/3)*time.Hour
			}
			used, token := r.Permits, new(int64)
			for _, h := range holds {
				used += h.Permits
			}
			if used <= limit {
				held[name], tokens[name] = append(holds, r), append(tokens[name], token)
			}
			ops = append(ops, func() {
				g, err := m.store.Try(m.ctx, r)
				*token = g.Last
				if _, busy := err.(*driver.Busy); busy != (used > limit) || !busy && err != nil {
					t.Errorf("Try for a total of %d permits: %v", used, err)
				}
			})
		}
		m.together(ops...)
		for name, holds := range held {
			e.checkPermits(name, holds...)
		}
	}
	for _, granted := range tokens {
		for i := range granted[1:] {
			e.checkIncreasing(*granted[i], *granted[i+1])
		}
	}
}

// The shorter path for similar requests in a batch must respect how they differ.
func TestSimilarPermitsInOneBatch(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	m := newMergeEnv(t, e.url(e.Addr()))
	rs := m.requests("", 7)
	for i := range rs {
		rs[i].Name, rs[i].Kind, rs[i].Fair, rs[i].Permits, rs[i].Capacity = "k", driver.Permit, true, 1, 10
	}
	rs[3].TTL, rs[4].NotAfter, rs[5].Capacity, rs[6].Floor = 2*time.Hour, time.Now().Add(-time.Minute), 11, 5e15
	ops := []func(){m.try(rs[0], nil), m.try(rs[1], nil), m.try(rs[2], nil), m.try(rs[3], nil), m.try(rs[5], driver.ErrKind)}
	m.together(append(ops, m.try(rs[4], driver.ErrUnavailable), func() {
		if g, err := m.store.Try(m.ctx, rs[6]); err != nil || g.Last <= rs[6].Floor {
			t.Errorf("Try = %d, %v; want a token above %d", g.Last, err, rs[6].Floor)
		}
	})...)
	e.checkPermits("k", rs[0], rs[1], rs[2], rs[3], rs[6])
}
