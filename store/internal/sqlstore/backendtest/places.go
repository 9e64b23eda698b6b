package backendtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// Enqueue stores tickets in the given order.
func Enqueue(tb testing.TB, q sqlstore.Queue, tickets ...sqlstore.Ticket) {
	tb.Helper()
	places := make([]*sqlstore.Place, len(tickets))
	for i, t := range tickets {
		places[i] = &sqlstore.Place{Ticket: t, Write: sqlstore.Insert, Behind: true}
	}
	check(tb, q.Stand(tb.Context(), "pid=1", places))
}

// Leave deletes tickets, one at a time.
func Leave(tb testing.TB, q sqlstore.Queue, tickets ...sqlstore.Ticket) {
	tb.Helper()
	for _, t := range tickets {
		check(tb, q.Leave(tb.Context(), []*sqlstore.Op{{Name: t.Name, Ticket: t.ID}}))
	}
}

func writers(name string, n int) (tickets []sqlstore.Ticket) {
	for id := range int64(n) {
		tickets = append(tickets, sqlstore.Ticket{ID: id + 1, Name: name, Owner: fmt.Sprint("c:", id+1), Kind: driver.Write, Left: time.Hour})
	}
	return tickets
}

// Tickets runs each statement of q on its empty table, and leaves the table empty.
func Tickets(t *testing.T, q sqlstore.Queue) {
	const name = `锁\'"?$name`
	ctx, tickets := t.Context(), writers(name, 4)
	tickets[0].Name, tickets[3].Kind = "a", driver.Read
	wantLine := func(want string) {
		t.Helper()
		listed, err := q.ListTickets(ctx, name)
		check(t, err)
		var got strings.Builder
		for _, ticket := range listed {
			fmt.Fprintf(&got, "%s %v %.5s; ", ticket.Owner, ticket.Kind, ticket.Client)
		}
		if counts, err := q.CountTickets(ctx, ""); got.String() != want || counts["a"] != 1 || counts[name] != len(listed) {
			t.Errorf("the line is %q with the counts %v, %v, want %q", got.String(), counts, err, want)
		}
	}
	refresh := func(ttl time.Duration, want int, ids ...int64) {
		t.Helper()
		if got, err := q.Refresh(ctx, ids, ttl); got != want || err != nil {
			t.Errorf("Refresh returned %d, %v, want %d", got, err, want)
		}
	}
	Enqueue(t, q, tickets...)
	const whole = "c:2 write pid=1; c:3 write pid=1; c:4 read pid=1; "
	wantLine(whole)
	for _, write := range []sqlstore.Write{sqlstore.Insert, sqlstore.Refresh} { // An expired ticket keeps its place.
		refresh(0, 1, 2)
		wantLine("c:3 write pid=1; c:4 read pid=1; ")
		check(t, q.Stand(ctx, "c", []*sqlstore.Place{{Ticket: tickets[1], Write: write}}))
		wantLine(whole)
	}

	Leave(t, q, tickets[1:]...)
	check(t, q.Stand(ctx, "c", []*sqlstore.Place{{Ticket: tickets[1], Write: sqlstore.Refresh}}))
	refresh(time.Hour, 1, 1, 2, 3, 4)
	wantLine("")
	Leave(t, q, tickets[0])
}

// Places checks the results of Stand.
func Places(t *testing.T, b sqlstore.Backend) {
	const name, last = `队\'"?$name`, sqlstore.MaxAhead + 10
	ctx := t.Context()
	check(t, b.BeginLife(ctx, false))
	hold := &sqlstore.Op{Name: name, Owner: "c:1", TTL: time.Hour, NotAfter: time.Now().Add(time.Hour)}
	check(t, b.Acquire(ctx, sqlstore.WritePrefix, []*sqlstore.Op{hold}))
	tickets := writers(name, last)
	tickets[1].Left = 0
	tickets[2].Kind, tickets[2].Left, tickets[5].Kind = driver.Read, time.Minute, driver.Read
	Enqueue(t, b, tickets...)

	for _, size := range []int{1, 6} {
		places := []*sqlstore.Place{
			{Ticket: tickets[2]},
			{Ticket: tickets[4]},
			{Ticket: tickets[5]},
			{Ticket: tickets[last-1], Behind: true},
			{ID: -1, Name: name, Kind: driver.Mutex},
			{ID: -2, Name: "none", Kind: driver.Mutex},
		}
		for batch := range slices.Chunk(places, size) {
			check(t, b.Stand(ctx, "c", batch))
		}
		for i, want := range []string{
			"held by c:1; stored: true; 0 ahead, for 0s",
			"held by c:1; stored: true; 2 ahead, for 1m0s",
			"held by c:1; stored: true; 2 ahead, for 1h0m0s",
			"held by c:1; stored: true; 0 ahead, for 0s",
			"held by c:1; stored: false; 256 ahead, for 1m0s",
			" by ; stored: false; 0 ahead, for 0s",
		} {
			p := places[i]
			got := fmt.Sprintf("%s by %s; stored: %t; %d ahead, for %v",
				p.Row.State, p.Row.Owner, p.Arrival > 0, min(p.Ahead, sqlstore.MaxAhead), p.First.Left.Round(time.Minute))
			if got != want {
				t.Errorf("in batches of %d, place %d is %q, want %q", size, i, got, want)
			}
		}
		if row := places[0].Row; row.Token != hold.Row.Token || !row.Write || row.Left.Round(time.Hour) != time.Hour {
			t.Errorf("the row is %+v", row)
		}
	}
	if counts, err := b.CountTickets(ctx, name); counts[name] != last-2 {
		t.Errorf("CountTickets returned %v, %v, which must omit the holder and the expired ticket", counts, err)
	}
}
