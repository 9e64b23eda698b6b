// Package backendtest has the tests that all backends share.
package backendtest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/locks"
)

var check = servertest.Check

// AllowStalls keeps the tickets and background requests of a new store from running out of time
// on a busy machine.
func AllowStalls(s *locks.Store) { s.AllowStalls(testutil.Timeout / 2) }

// FairRequest returns a fair request of a new owner that will wait.
func FairRequest(name string) driver.Request {
	return driver.Request{Name: name, Kind: driver.Mutex, Owner: ownerid.New("test"), TTL: time.Hour, Fair: true, Queue: true}
}

// TryFair sends FairRequest(name).
func TryFair(t *testing.T, s driver.Store, name string) error {
	_, err := s.Try(t.Context(), FairRequest(name))
	return err
}

// Tickets runs each statement of q on its empty table, and leaves the table empty.
func Tickets(t *testing.T, q sqlstore.Queue) {
	const name, size = `锁\'"?$name`, sqlstore.FrontSize
	ctx := t.Context()
	var tickets []sqlstore.Ticket
	var ids []int64
	for id := int64(size + 2); id > 0; id-- {
		ids = append(ids, id)
		tickets = append(tickets, sqlstore.Ticket{ID: id, Name: name, Owner: fmt.Sprint("c:", id), Kind: driver.Write, Left: time.Hour})
	}
	tickets[0].Name, tickets[0].Age = "a", 2*time.Hour
	wantFront := func(want []sqlstore.Ticket, names ...string) {
		t.Helper()
		got, err := q.Front(ctx, names)
		check(t, err)
		for i := range got {
			got[i].Left, got[i].Age, got[i].Arrival = got[i].Left.Round(10*time.Minute), got[i].Age.Round(10*time.Minute), 0
		}
		if !slices.Equal(got, want) {
			t.Errorf("the front of %q is %v, want %v", names, got, want)
		}
	}
	refresh := func(ids []int64, ttl time.Duration, want int) {
		t.Helper()
		if got, err := q.Refresh(ctx, ids, ttl); got != want || err != nil {
			t.Errorf("Refresh returned %d, %v, want %d", got, err, want)
		}
	}
	check(t, q.Enqueue(ctx, "c", tickets))
	wantFront(tickets[:size+1], "A", "a", name)

	refresh(ids[1:2], 0, 1)
	wantFront(tickets[2:], name)
	if got, err := q.CountTickets(ctx, ""); got["a"] != 1 || got[name] != size {
		t.Errorf("CountTickets returned %v, %v", got, err)
	}
	check(t, q.Enqueue(ctx, "c", tickets[1:2]))
	wantFront(tickets[1:size+1], name)

	reader := sqlstore.Ticket{ID: size + 3, Name: name, Owner: "c:reader", Kind: driver.Read, Left: time.Hour}
	check(t, q.Enqueue(ctx, "pid=1", []sqlstore.Ticket{reader}))
	if got, err := q.FirstExclusive(ctx, []string{"a", name}); len(got) != 2 || got[1].ID != ids[1] {
		t.Errorf("FirstExclusive returned %v, %v", got, err)
	}
	if got, err := q.Arrivals(ctx, []int64{ids[1], reader.ID, -1}); len(got) != 2 || got[ids[1]] >= got[reader.ID] {
		t.Errorf("Arrivals returned %v, %v", got, err)
	}
	if got, err := q.ListTickets(ctx, name); len(got) != size+2 || got[size+1].Kind != driver.Read || got[size+1].Client != "pid=1" {
		t.Errorf("ListTickets returned %v, %v", got, err)
	}

	check(t, q.Dequeue(ctx, append(ids[1:], reader.ID)))
	refresh(ids, time.Hour, 1)
	wantFront(tickets[:1], "a", name)
	check(t, q.Dequeue(ctx, ids))
}

// Blocks checks token blocks ahead of the clock, which would otherwise hide an overlap.
func Blocks(t *testing.T, s driver.Store) {
	const floor = 1 << 52
	last := int64(floor)
	for _, size := range []int{10, 20, 1} {
		g, err := s.Try(t.Context(), driver.Request{Name: "a", Kind: driver.Mutex, Owner: ownerid.New("test"), TTL: time.Hour, Floor: floor, Block: size})
		check(t, err)
		if g.First != last+1 || g.Last != last+int64(size) {
			t.Errorf("a block of %d after %d is %d to %d", size, last, g.First, g.Last)
		}
		last = g.Last
		_, err = s.Release(t.Context(), g.Hold)
		check(t, err)
	}
}
