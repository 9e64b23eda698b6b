//go:build linux || darwin || freebsd

package sqlitestore

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

// refreshNow runs a refresh of s as if its tickets were due.
func refreshNow(t *testing.T, s *Store) {
	waits := s.current.Load().waits
	waits.mu.Lock()
	for key, ticket := range waits.tickets {
		ticket.saved -= int64(time.Hour)
		waits.tickets[key] = ticket
	}
	waits.mu.Unlock()
	waits.refreshTickets(t.Context(), waits.odb.clock.Now())
}

func TestTicketLifeIsShort(t *testing.T) {
	s := testStore(t, privateDir(t).Path)
	mustTry(t, s, "n", time.Hour)
	for ttl, want := range map[time.Duration]time.Duration{time.Second: 3 * time.Second, time.Hour: 6 * time.Second} {
		err := s.current.Load().change(t.Context(), database.Routine, "n", func(c *change) error {
			if got := c.ticketLeft(c.newTicket(newRequest("n", ttl))); got != want {
				t.Errorf("a ticket with a TTL of %v lasts for %v, want %v", ttl, got, want)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestTicketsAreRefreshedTogether(t *testing.T) {
	s := quietStore(t, privateDir(t))
	other := quietStore(t, s.dir)
	other.timing.first = time.Hour
	const names = 3
	var awaits []func()
	for i := range names {
		name := fmt.Sprint(i)
		mustTry(t, s, name, time.Hour)
		enqueue(t, s, name) // the first in line may poll
		awaits = append(awaits, enqueue(t, other, name).watch())
	}
	mine := fmt.Sprintf("client = '%s'", clientID(other))
	execSQL(t, s, "UPDATE tickets SET expires = 1 WHERE "+mine)
	execSQL(t, s, "DELETE FROM tickets WHERE name = '0' AND "+mine)
	before := requests(other)
	refreshNow(t, other)
	if n := requests(other) - before; n != 1 {
		t.Errorf("the refresh took %d requests, want 1", n)
	}
	wantRows(t, s, "tickets WHERE expires > 1 AND "+mine, names-1)
	awaits[0]() // it has lost its ticket
}

// Stopped waiters lose their places together, and a running one among them keeps its own.
func TestStoppedWaitersAreSkipped(t *testing.T) {
	for _, end := range []string{"release", "crash"} {
		t.Run(end, func(t *testing.T) {
			s, h, qs := newQueue(t, 5)
			running := qs[3]
			await := running.watch()
			if end == "crash" {
				crash(t, s)
			} else {
				mustRelease(t, s, h)
				execSQL(t, s, "UPDATE holds SET expires = 0") // the offer
			}
			execSQL(t, running.s, "UPDATE tickets SET expires = 0")
			refreshNow(t, running.s)
			await()
			running.mustClaim()
			if qs[0].mustWait(); qs[0].busy.Position > 2 {
				t.Errorf("a resumed waiter has position %d, want at most 2", qs[0].busy.Position)
			}
		})
	}
}

// Another lock's client may delete the tickets of a killed waiter, and tells nobody.
func TestWaiterFindsThatItIsFirst(t *testing.T) {
	s, _, qs := newQueue(t, 2)
	await := qs[1].watch()
	execSQL(t, s, fmt.Sprintf("DELETE FROM tickets WHERE client = '%s'", clientID(qs[0].s)))
	crash(t, s)
	refreshNow(t, qs[1].s)
	await()
	qs[1].mustClaim()
}

func TestClaimHasNoMoreThanItsTTL(t *testing.T) {
	const ttl = time.Minute
	for _, r := range []driver.Request{newRequest("n", ttl), shareRequest(driver.Read, ttl), shareRequest(driver.Write, ttl), permitRequest(1, 1, ttl)} {
		t.Run(r.Kind.String(), func(t *testing.T) {
			s, first := quietStore(t, privateDir(t)), r
			if first.Owner = newRequest("n", ttl).Owner; r.Kind == driver.Read {
				first.Kind = driver.Write
			}
			g, err := s.Try(t.Context(), first)
			if err != nil {
				t.Fatal(err)
			}
			q := enqueueRequest(t, s, r)
			mustRelease(t, s, g.Hold)
			execSQL(t, s, "UPDATE shares SET expires = expires + 3600000000000; UPDATE holds SET expires = expires + 3600000000000")
			h := q.mustClaim()
			limit := fmt.Sprint(" WHERE expires > ", s.current.Load().clock.Now()+int64(ttl))
			wantRows(t, s, "holds"+limit, 0)
			wantRows(t, s, "shares"+limit, 0)

			h.TTL = time.Hour
			s.Renew(t.Context(), []driver.Hold{h}, func(int, driver.Validity, error) {})
			q.mustClaim() // a duplicate
			wantRows(t, s, "holds"+limit, 1)
		})
	}
}

func TestTicketIsRefreshedInTheBackground(t *testing.T) {
	t.Parallel()
	s := quietStore(t, privateDir(t))
	mustTry(t, s, "n", time.Hour)
	q := enqueueRequest(t, s, newRequest("n", time.Second))
	defer s.Watch(q.r, q.busy, func() {})()
	expires := queryInt(t, s, "SELECT expires FROM tickets")
	testutil.Eventually(t, "the ticket is refreshed", func() bool { return queryInt(t, s, "SELECT expires FROM tickets") > expires })
}
