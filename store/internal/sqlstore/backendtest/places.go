package backendtest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// Places checks the statements that count the tickets before another.
func Places(t *testing.T, b sqlstore.Backend) {
	const name, line, last = `队\'"?$name`, "\x01line", sqlstore.MaxAhead + 10
	ctx := t.Context()
	hold := &sqlstore.Op{Name: name, Owner: "c:1", TTL: time.Hour, NotAfter: time.Now().Add(time.Hour)}
	check(t, b.Acquire(ctx, sqlstore.WritePrefix, []*sqlstore.Op{hold}))
	var tickets []sqlstore.Ticket
	for id := int64(1); id <= last; id++ {
		tickets = append(tickets, sqlstore.Ticket{ID: id, Name: line, Owner: fmt.Sprint("c:", id), Kind: driver.Write, Left: time.Hour})
	}
	tickets[1].Left = time.Minute
	tickets[2].Kind, tickets[2].Age = driver.Read, 3*time.Hour
	tickets[4].Age = time.Hour
	check(t, b.Enqueue(ctx, "c", tickets))

	query := func(id int64) *sqlstore.Place {
		return &sqlstore.Place{Name: name, Line: line, ID: id, Margin: 10 * time.Minute}
	}
	places := []*sqlstore.Place{query(5), query(2), query(last), query(-1), {Name: "none", Line: "none"}}
	want := []string{
		"held by c:1; counts: true; 2 ahead, 1 turns, from c:3, 2h0m0s earlier",
		"held by c:1; counts: false; 0 ahead, 0 turns, from , 0s earlier",
		"held by c:1; counts: true; 256 ahead, 255 turns, from c:3, 3h0m0s earlier",
		"held by c:1; counts: false; 256 ahead, 255 turns, from c:3, 3h0m0s earlier",
		" by ; counts: false; 0 ahead, 0 turns, from , 0s earlier",
	}
	for _, size := range []int{1, len(places)} {
		for batch := range slices.Chunk(places, size) {
			check(t, b.Places(ctx, batch))
		}
		for i, p := range places {
			got := fmt.Sprintf("%s by %s; counts: %t; %d ahead, %d turns, from %s, %v earlier",
				p.Row.State, p.Row.Owner, p.Counts, p.Ahead, p.Turns, p.First, p.Seniority.Round(time.Hour))
			if got != want[i] {
				t.Errorf("in batches of %d, place %d is %q, want %q", size, i, got, want[i])
			}
		}
	}
	if row := places[0].Row; row.Token != hold.Row.Token || !row.Write || row.Left.Round(time.Hour) != time.Hour {
		t.Errorf("the row is %+v", row)
	}
	if ids, err := b.Earlier(ctx, places[0]); !slices.Equal(ids, []int64{1, 3, 4}) {
		t.Errorf("Earlier returned %v, %v", ids, err)
	}
}
