package wakeup

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/erasure"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// newLine returns a line that is closed at the end of the test.
func newLine(t *testing.T, b sqlstore.Backend) *Line {
	tasks := task.NewGroup()
	t.Cleanup(func() {
		tasks.Stop()
		tasks.Wait()
	})
	sender, scarcity := send.New(b, tasks, func() bool { return false })
	return New(b, tasks, sender, scarcity, erasure.NewGuard(b, tasks, sender))
}

func run(t *testing.T, test func(*testing.T, *Line, *fakebackend.Backend)) {
	synctest.Test(t, func(t *testing.T) {
		f := fakebackend.New(t)
		test(t, newLine(t, f), f)
	})
}

func request(name string) driver.Request {
	return driver.Request{Name: name, Kind: driver.Mutex, Owner: "waiter", TTL: time.Minute, Queue: true}
}

func wait(l *Line, r driver.Request) func(context.Context) error {
	return func(ctx context.Context) error {
		if _, _, err := l.Stand(ctx, r); err != nil {
			return err
		}
		woken := make(chan struct{}, 1)
		defer l.Watch(r, func() { task.Signal(woken) })()
		return await(ctx, woken)
	}
}

func await(ctx context.Context, woken <-chan struct{}) error {
	select {
	case <-woken:
	case <-ctx.Done():
	}
	return ctx.Err()
}

func TestWaitersForManyNamesShareALightPoll(t *testing.T) {
	run(t, func(t *testing.T, l *Line, f *fakebackend.Backend) {
		for i := range 1000 {
			fakebackend.Start(t, time.Minute, context.DeadlineExceeded, wait(l, request(fmt.Sprint(i))))
		}
		f.Drain("poll", 5*time.Second)
		f.Drain("stand", 0)
		f.Drain("refresh", 0)
		if polls := f.Drain("poll", 5*time.Second); len(polls) < 50 || len(polls) > 100 {
			t.Errorf("the polls had the sizes %v", polls)
		}
		if refreshes := f.Drain("refresh", 0); len(refreshes) < 10 || len(refreshes) > 18 {
			t.Errorf("the refreshes had the sizes %v", refreshes)
		}
		f.Want("stand", 0)
		f.Drain("poll", time.Minute)
		f.Want("poll", time.Minute)
	})
}

func TestWaiterPollsRarelyOnlyWhileItListens(t *testing.T) {
	run(t, func(t *testing.T, l *Line, f *fakebackend.Backend) {
		f.Notifies = true
		fakebackend.Start(t, time.Minute, nil, wait(l, request("a")))
		f.Drain("stand", time.Second)
		f.Want("stand", 2*shortBeat, 1, 1)
		f.Notifies = false
		f.Listener().Ended()
		if len(f.Drain("poll", 5*MaxPoll)) < 3 {
			t.Error("nothing polls after the listener has failed")
		}
		l.Freed("a")
	})
}

func TestListenerEndsSoonAfterTheLastWait(t *testing.T) {
	run(t, func(t *testing.T, l *Line, f *fakebackend.Backend) {
		f.Notifies = true
		fakebackend.Start(t, time.Minute, nil, wait(l, request("a")))
		time.Sleep(time.Second)
		f.Listener().Released(sqlstore.DigestOf("a"))
		if time.Sleep(linger + 2*beat); f.Listener() != nil {
			t.Error("the client still listens")
		}
	})
}

func TestOnlyACallWithACurrentTokenGivesATurn(t *testing.T) {
	for token, want := range map[int64]Turn{0: Wait, 4: Wait, 5: Called} {
		run(t, func(t *testing.T, l *Line, _ *fakebackend.Backend) {
			r := request("a")
			if _, _, err := l.Stand(t.Context(), r); err != nil {
				t.Fatal(err)
			}
			id := sqlstore.TicketID(r.Name, r.Owner)
			synctest.Wait()
			l.tickets[id].token = 5
			if l.called(id, token); l.TakeTurn(r) != want {
				t.Errorf("the token %d does not give the turn %d", token, want)
			}
		})
	}
}

func TestTurnOfAPlace(t *testing.T) {
	held := sqlstore.Row{State: sqlstore.Held, Owner: "holder", Left: time.Hour}
	cover := func(capacity, used int) sqlstore.Row {
		return sqlstore.Row{State: sqlstore.Shared, Owner: sqlstore.CoverOwner(capacity), Left: time.Hour, Permits: used}
	}
	mutex, reader := sqlstore.Ticket{Kind: driver.Mutex}, sqlstore.Ticket{Kind: driver.Read}
	permits := func(n, capacity int) sqlstore.Ticket {
		return sqlstore.Ticket{Kind: driver.Permit, Permits: n, Capacity: capacity}
	}
	for name, c := range map[string]struct {
		sqlstore.Place
		want Turn
	}{
		"first at a free lock":     {sqlstore.Place{Ticket: mutex}, Called},
		"second at a free lock":    {sqlstore.Place{Ticket: mutex, Ahead: 1}, Wait},
		"its grant was not heard":  {sqlstore.Place{Owner: "holder", Row: held, Behind: true}, Called},
		"reader beside readers":    {sqlstore.Place{Ticket: reader, Row: cover(0, 0), Holder: held}, Called},
		"reader behind a writer":   {sqlstore.Place{Ticket: reader, Row: cover(0, 0), Holder: held, Ahead: 1}, Wait},
		"the last reader is gone":  {sqlstore.Place{Ticket: mutex, Row: cover(0, 0)}, Ask},
		"permits that fit":         {sqlstore.Place{Ticket: permits(2, 10), Row: cover(10, 6), Holder: held, Ahead: 1, Claimed: 2}, Called},
		"permits that are claimed": {sqlstore.Place{Ticket: permits(2, 10), Row: cover(10, 6), Holder: held, Ahead: 1, Claimed: 3}, Wait},
		"more ahead than counted":  {sqlstore.Place{Ticket: permits(1, 1000), Ahead: sqlstore.MaxAhead, Claimed: sqlstore.MaxAhead}, Ask},
	} {
		if _, got := judge(&c.Place); got != c.want {
			t.Errorf("%s: the turn is %d, want %d", name, got, c.want)
		}
	}
}

// crowdedSemaphore has four free permits, of which two earlier tickets claim one each.
type crowdedSemaphore struct{ *fakebackend.Backend }

func (crowdedSemaphore) Stand(_ context.Context, _ string, places []*sqlstore.Place) error {
	p := places[0]
	p.Row = sqlstore.Row{State: sqlstore.Shared, Owner: sqlstore.CoverOwner(10), Left: time.Hour, Permits: 6}
	p.Arrival, p.Holder.Left, p.Ahead, p.Claimed = 3, time.Hour, 2, 2
	return nil
}

func TestReleaseDoesNotCallPermitsPastEarlierTickets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, r := newLine(t, crowdedSemaphore{fakebackend.New(t)}), request("a")
		r.Kind, r.Permits, r.Capacity = driver.Permit, 5, 10
		fakebackend.Start(t, time.Second, context.DeadlineExceeded, wait(l, r))
		l.Freed("a")
		time.Sleep(2 * time.Second)
	})
}

// withoutTickets refuses the table of tickets.
type withoutTickets struct {
	*fakebackend.Backend
	refusals []time.Time
}

func (b *withoutTickets) Stand(context.Context, string, []*sqlstore.Place) error {
	b.refusals = append(b.refusals, time.Now())
	return driver.ErrRefused
}

// fullServer refuses a connection.
type fullServer struct{ *fakebackend.Backend }

func (fullServer) Stand(context.Context, string, []*sqlstore.Place) error {
	return storeutil.ErrRefusedForNow
}

func TestRefusedLoginDoesNotMakeAWaiterLeaveTheLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, _, err := newLine(t, fullServer{fakebackend.New(t)}).Stand(t.Context(), request("a")); err != storeutil.ErrRefusedForNow {
			t.Errorf("Stand returned %v", err)
		}
	})
}

// The server logs each refusal.
func TestPlainMutexRarelyAsksForARefusedTicket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, start := &withoutTickets{Backend: fakebackend.New(t)}, time.Now()
		l := newLine(t, b)
		for ; time.Since(start) < 2*refusalPause; time.Sleep(MaxPoll) {
			if _, _, err := l.Stand(t.Context(), request("a")); err != ErrNoTickets {
				t.Fatalf("Stand returned %v", err)
			}
		}
		if !slices.Equal(b.refusals, []time.Time{start, start.Add(refusalPause)}) {
			t.Errorf("it has asked at %v", b.refusals)
		}
	})
}

// silentPolls never answers a poll.
type silentPolls struct{ *fakebackend.Backend }

func (silentPolls) Poll(ctx context.Context, _ []string) ([]sqlstore.Row, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestWaiterAsksForItselfWhileItsPollIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLine(t, silentPolls{fakebackend.New(t)})
		for range 3 {
			fakebackend.Start(t, time.Second, nil, wait(l, request("a")))
			time.Sleep(time.Second)
		}
	})
}
