package queue

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/announce"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
)

// table stores tickets without an order or an expiry.
type table struct {
	*fakebackend.Backend
	rows      atomic.Int64
	refreshes atomic.Int64
}

func (b *table) Enqueue(_ context.Context, _ string, tickets []sqlstore.Ticket) error {
	b.rows.Add(int64(len(tickets)))
	return nil
}

func (b *table) Refresh(context.Context, []int64, time.Duration) (int, error) {
	b.refreshes.Add(1)
	return int(b.rows.Load()), nil
}

func run(t *testing.T, test func(*testing.T, *table, *task.Group, *send.Sender)) {
	synctest.Test(t, func(t *testing.T) {
		b, tasks := &table{Backend: fakebackend.New(t)}, task.NewGroup()
		defer tasks.Wait()
		defer tasks.Stop()
		sender, _ := send.New(b, tasks)
		test(t, b, tasks, sender)
	})
}

func noPace(bool) {}

func TestWaiterWakesOnlyWhenItsTicketIsGone(t *testing.T) {
	run(t, func(t *testing.T, b *table, tasks *task.Group, sender *send.Sender) {
		tickets, r := NewTickets(b, tasks, sender, noPace), driver.Request{Name: "a", Owner: "waiter", TTL: time.Minute}
		ticket, _ := tickets.Open(r)
		if err := tickets.Enqueue(t.Context(), ticket, time.Time{}); err != nil {
			t.Fatal(err)
		}
		var woken atomic.Bool
		defer tickets.Watch(r, func() { woken.Store(true) })()
		time.Sleep(10*refreshInterval + 1)
		if woken.Load() || b.refreshes.Load() != 10 {
			t.Errorf("after %d refreshes, woken is %t; want 10 and false", b.refreshes.Load(), woken.Load())
		}
		b.rows.Store(0)
		time.Sleep(refreshInterval)
		if !woken.Load() {
			t.Error("the waiter of a deleted ticket sleeps on")
		}
	})
}

func TestWaiterThatHoldsOffWritesNoNote(t *testing.T) {
	run(t, func(t *testing.T, b *table, _ *task.Group, sender *send.Sender) {
		notes := NewNotes(b, sender, noPace, func(name string) bool { return name == "erased" })
		notes.Write([]announce.Wait{{Name: "erased"}, {Name: "intact"}}, nil)
		if n := b.rows.Load(); n != 1 {
			t.Errorf("%d notes were written, want 1", n)
		}
	})
}
