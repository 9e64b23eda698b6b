package backendtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

// Counting checks what the conformance suite cannot see of semaphores. Each test has its own
// lock name in the one place.
func Counting(t *testing.T, p Place) {
	for name, test := range map[string]func(countingTest){
		"long queue":     countingTest.longQueue,
		"granted ticket": countingTest.grantedTicket,
		"leftover cover": countingTest.leftoverCover,
		"lost cover":     countingTest.lostCover,
		"cleanup":        countingTest.cleanup,
		"large batch":    countingTest.largeBatch,
	} {
		t.Run(name, func(t *testing.T) { test(countingTest{sharingTest{t, p}, name}) })
	}
	t.Run("batch", func(t *testing.T) { PermitBatch(t, p.Store, p.Backend) })
}

type countingTest struct {
	sharingTest
	name string
}

// PermitRequest returns a request of a new owner that will not wait.
func PermitRequest(name string, permits, capacity int) driver.Request {
	r := Request(driver.Permit, name, time.Hour)
	r.Permits, r.Capacity = permits, capacity
	return r
}

// Take sends PermitRequest(name, permits, capacity), which must be granted.
func Take(t testing.TB, s driver.Store, name string, permits, capacity int) driver.Hold {
	t.Helper()
	g, err := s.Try(t.Context(), PermitRequest(name, permits, capacity))
	check(t, err)
	return g.Hold
}

// PermitOps returns a batch for one name, in which each operation asks for one permit.
func PermitOps(name string, firstID int64, n, capacity int) (ops []*sqlstore.Op) {
	for i := range int64(n) {
		ops = append(ops, &sqlstore.Op{
			Name: name, Owner: fmt.Sprint("c:", firstID+i), ID: firstID + i, TTL: time.Hour, NotAfter: time.Now().Add(testutil.Timeout),
			Spare: int64(n) - 1 - i, Permits: 1, Capacity: capacity, Room: capacity,
		})
	}
	return ops
}

// WantCount checks the count in the cover of name.
func WantCount(t testing.TB, b sqlstore.Counting, name string, want int) {
	t.Helper()
	if u, err := b.Usage(t.Context(), []string{name}); len(u) != 1 || u[0].Permits != want {
		t.Fatalf("Usage returned %+v, %v, want %d permits", u, err, want)
	}
}

func (t countingTest) take(permits, capacity int) driver.Hold {
	t.Helper()
	return Take(t, t.Store, t.name, permits, capacity)
}

// PermitBatch runs each statement for permits with several names. Tokens are ahead of the
// clock, which would otherwise hide an overlap.
func PermitBatch(t *testing.T, s driver.Store, b sqlstore.Backend) {
	const floor, odd = 1 << 52, `锁\'"?$row`
	ctx, names := t.Context(), []string{"counted", "limit of 9", odd}
	Take(t, s, names[1], 1, 9)
	batch := func(firstID int64) []*sqlstore.Op {
		ops := slices.Concat(PermitOps(names[0], firstID, 2, 6), PermitOps(names[1], firstID+2, 1, 6), PermitOps(odd, firstID+3, 1, 2))
		for _, op := range ops {
			op.Floor = floor
		}
		ops[1].Permits = 2
		return ops
	}
	grant := func(ctx context.Context, ops []*sqlstore.Op) error { return b.GrantPermits(ctx, "c", ops) }
	step := func(f func(context.Context, []*sqlstore.Op) error, ops []*sqlstore.Op, want string, counts ...int) []*sqlstore.Op {
		t.Helper()
		check(t, f(ctx, ops))
		var got strings.Builder
		for _, op := range ops {
			got.WriteString(map[bool]string{true: "+", false: "-"}[op.Applied])
		}
		usages, err := b.Usage(ctx, names)
		check(t, err)
		var gotCounts []int
		for _, u := range usages {
			gotCounts = append(gotCounts, u.Permits)
		}
		if got.String() != want || !slices.Equal(gotCounts, counts) {
			t.Fatalf("the results are %s with the counts %v, want %s with %v", got.String(), gotCounts, want, counts)
		}
		return ops
	}

	first := step(grant, batch(100), "++-+", 3, 1, 1)
	step(grant, batch(100), "----", 3, 1, 1)
	second := batch(110)
	second[0].Room, second[1].Room, second[3].TTL = 5, 5, time.Microsecond
	step(grant, second, "---+", 3, 1, 2)
	third := step(grant, batch(120), "++--", 6, 1, 2)
	if tokens := []int64{floor, first[0].Row.Token, first[1].Row.Token, third[0].Row.Token}; !slices.IsSorted(tokens) || len(slices.Compact(tokens)) < 4 {
		t.Errorf("the tokens are %v", tokens)
	}
	if u, err := b.Usage(ctx, names); len(u) != 3 || u[0].Expired || !u[2].Expired || u[2].First.Owner != first[3].Owner {
		t.Errorf("Usage returned %+v, %v, want an expired and a live hold of the last name", u, err)
	}
	check(t, b.ReclaimPermits(ctx, names))
	step(b.ReleasePermits, batch(100), "++-+", 3, 1, 0)
	step(b.ReleasePermits, batch(100), "----", 3, 1, 0)

	tickets := []sqlstore.Ticket{
		{ID: third[0].ID, Name: names[0], Owner: "granted", Kind: driver.Permit, Left: time.Hour, Permits: 1, Capacity: 6},
		{ID: 130, Name: odd, Owner: "first", Kind: driver.Permit, Left: time.Hour, Permits: 1, Capacity: 2},
		{ID: 131, Name: odd, Owner: "second", Kind: driver.Permit, Left: time.Hour, Permits: 2, Capacity: 2},
	}
	Enqueue(t, b, tickets...)
	if got, err := b.Waiting(ctx, names, 1); len(got) != 1 || got[0].ID != 130 || got[0].Permits != 1 || got[0].Capacity != 2 {
		t.Errorf("Waiting returned %+v, %v, want the ticket 130", got, err)
	}
	Leave(t, b, tickets...)
}

// A batch has more holds than MySQL can join.
func (t countingTest) largeBatch() {
	const n = 70
	check(t, t.Backend.GrantPermits(t.Context(), "c", PermitOps(t.name, 1000, n, n)))
	WantCount(t, t.Backend, t.name, n)
	check(t, t.Backend.ReleasePermits(t.Context(), PermitOps(t.name, 1000, n, n)))
	WantCount(t, t.Backend, t.name, 0)
}

// More tickets fit than are read at first.
func (t countingTest) longQueue() {
	const n = 40
	var tickets []sqlstore.Ticket
	for i := range int64(n) {
		tickets = append(tickets, sqlstore.Ticket{
			ID: 2000 + i, Name: t.name, Owner: fmt.Sprint(i), Kind: driver.Permit, Left: time.Hour, Permits: 1, Capacity: n + 2,
		})
	}
	Enqueue(t, t.Backend, tickets...)
	t.busy(PermitRequest(t.name, 3, n+2))
	t.take(2, n+2)
}

// The ticket of a holder has yet to be deleted.
func (t countingTest) grantedTicket() {
	holds := PermitOps(t.name, 3000, 1, 2)
	check(t, t.Backend.GrantPermits(t.Context(), "c", holds))
	Enqueue(t, t.Backend, sqlstore.Ticket{
		ID: holds[0].ID, Name: t.name, Owner: holds[0].Owner, Kind: driver.Permit, Left: time.Hour, Permits: 1, Capacity: 2,
	})
	t.take(1, 2)
}

// The last hold is gone, but its cover was not freed.
func (t countingTest) leftoverCover() {
	t.take(1, 2)
	for _, next := range []driver.Request{
		PermitRequest(t.name, 2, 2), PermitRequest(t.name, 3, 3), Request(driver.Read, t.name, time.Hour),
		PermitRequest(t.name, 1, 2), Request(driver.Mutex, t.name, time.Hour),
	} {
		t.Exec("DELETE FROM holdfast_locks_shared WHERE name = '" + t.name + "'")
		if _, err := t.Store.Try(t.Context(), next); err != nil {
			t.Errorf("%+v returned %v", next, err)
		}
	}
}

// A hold whose cover was deleted must not be renewed, or subtracted from the next count.
func (t countingTest) lostCover() {
	old := t.take(2, 2)
	t.Exec("DELETE FROM holdfast_locks WHERE name = '" + t.name + "'")
	t.take(1, 2)
	if err := t.renew(old); !errors.Is(err, driver.ErrGone) {
		t.Errorf("Renew returned %v, want ErrGone", err)
	}
	again := PermitRequest(t.name, 2, 2)
	again.Owner = old.Owner
	t.busy(again)
	if r, err := t.Store.Release(t.Context(), old); r.Freed || err != nil {
		t.Errorf("Release returned %+v, %v", r, err)
	}
	WantCount(t, t.Backend, t.name, 1)
}

// A hold expired long ago, while another kept the cover live.
func (t countingTest) cleanup() {
	live, dead := t.take(1, 3), t.take(2, 3)
	t.Exec("UPDATE holdfast_locks_shared SET expires_at = " + t.LongAgo + " WHERE owner = '" + dead.Owner + "'")
	t.Exec("UPDATE holdfast_locks_meta SET swept_at = " + t.LongAgo)
	_, err := t.Backend.Sweep(t.Context(), "")
	check(t, err)
	t.release(t.take(2, 3))
	t.release(live)
	if n := t.Exec("SELECT COUNT(*) FROM holdfast_locks_shared WHERE name = '" + t.name + "'"); n != "0" {
		t.Errorf("%s holds remain", n)
	}
}

// PermitHolders uses two semaphores with mixed permits and cancellations, with four goroutines
// for each client. All permits must be free at the end.
func PermitHolders(t *testing.T, rounds int, clients ...*holdfast.Client) {
	const limit = 6
	c := storetest.Contention{Names: []string{"semaphore 0", "semaphore 1"}, Rounds: rounds, Extend: true}
	for _, name := range c.Names { // This hold keeps the count from starting again, which would hide a leak.
		lease, err := clients[0].Semaphore(name, limit, &holdfast.SemaphoreOptions{TTL: time.Hour}).Acquire(t.Context(), 1)
		check(t, err)
		defer lease.Unlock()
	}
	c.PermitHolders(t, limit, 1, clients...)
}
