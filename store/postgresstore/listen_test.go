package postgresstore

import (
	"context"
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestNotificationsShowNoName(t *testing.T) {
	t.Parallel()
	const name = "reset:bob@example.com"
	p, stranger := shared(t), shared(t)
	channel := p.role // Other tests use that of the default table.
	listener := stranger.begin("LISTEN " + channel + "; COMMIT")
	want := func(payload string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
		defer cancel()
		n, err := listener.WaitForNotification(ctx)
		check(t, err)
		if n.Payload != payload {
			t.Errorf("the notification is %q, want %q", n.Payload, payload)
		}
	}
	s := openURL(t, p.base+"&table="+channel)
	h := s.acquire(name)
	p.exec("UPDATE " + channel + " SET waiters = '{1}'")
	s.release(h)
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	want(hash)
	_, err := s.Put(t.Context(), driver.Put{Name: name, Version: 7, Data: []byte("x")})
	check(t, err)
	want(hash + ":7")
}

// calledWaiter stores a ticket, and returns the tokens of its calls.
func (p place) calledWaiter(ticket sqlstore.Ticket) <-chan int64 {
	b, calls := p.backend(), make(chan int64, 10)
	check(p, b.Listen(p.Context(), sqlstore.Notices{
		Released: func(sqlstore.Digest) {}, Written: func(sqlstore.Digest, int64) {}, Ended: func() {},
		Called: func(_, token int64) { calls <- token },
	}))
	backendtest.Enqueue(p, b, ticket)
	return calls
}

func TestOnlyTheNextTicketIsCalledOnEachKindOfPool(t *testing.T) {
	forEachOpener(t, func(t *testing.T, open func(place) store) {
		p := shared(t)
		s := open(p)
		h := s.acquire("a")
		holder, woken := backendtest.Stand(t, s, "a")
		canceled, _ := backendtest.Stand(t, s, "a")
		ticket := func(id int64) sqlstore.Ticket {
			return sqlstore.Ticket{ID: id, Name: "a", Owner: fmt.Sprint(id), Kind: driver.Mutex, Left: time.Hour}
		}
		next, later := p.calledWaiter(ticket(1)), p.calledWaiter(ticket(2))
		s.release(h)
		testutil.Receive(t, "the turn", woken)
		g, err := s.Try(t.Context(), holder)
		check(t, err)

		_, err = s.Release(t.Context(), driver.Hold{Name: "a", Kind: driver.Mutex, Owner: canceled.Owner})
		check(t, err)
		if token := testutil.Receive(t, "a call", next); token != 0 {
			t.Errorf("the call for a held lock has the token %d", token)
		}
		s.release(g.Hold)
		if token := testutil.Receive(t, "a call", next); token != g.Hold.Token || len(later) > 0 {
			t.Errorf("the call has the token %d, want %d, and the later ticket got %d", token, g.Hold.Token, len(later))
		}
	})
}

func TestWaiterListensOnTheConnectionOfItsStatements(t *testing.T) {
	t.Parallel()
	p := shared(t)
	link := servertest.NewLink(t, pgtest.Shared(t).Addr())
	holder, waiter := p.open(), p.via(link.Addr()).open()
	h := holder.acquire("a")
	r, woken := backendtest.Stand(t, waiter, "a")
	link.WaitReply(t, "LISTEN")
	link.Reset()
	link.ClearHistory()
	link.WaitReply(t, "LISTEN")
	holder.release(h)
	testutil.Receive(t, "the turn", woken)
	_, err := waiter.Try(t.Context(), r)
	check(t, err)
	testutil.Eventually(t, "one connection", func() bool { return link.Connections() == 1 })
}
