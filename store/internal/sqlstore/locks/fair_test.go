package locks

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// oneLock is a backend with one lock and its queue, which many stores can share.
type oneLock struct {
	sqlstore.Backend
	t *testing.T

	mu       sync.Mutex
	row      sqlstore.Row
	freed    time.Time
	tickets  []sqlstore.Ticket
	arrivals int64
	expiry   map[int64]time.Time
	calls    map[string]int
	since    map[int64]time.Time
	failing  string // the statement whose replies are lost
}

func newOneLock(t *testing.T) *oneLock {
	return &oneLock{t: t, expiry: make(map[int64]time.Time), since: make(map[int64]time.Time), calls: make(map[string]int)}
}

func (l *oneLock) do(statement string, f func()) error {
	time.Sleep(100 * time.Microsecond)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls[statement]++
	if f(); statement == l.failing {
		return driver.ErrUnknown
	}
	return nil
}

func (l *oneLock) Check(context.Context) (int, error)            { return sqlstore.Version, nil }
func (l *oneLock) MaxPuts() int                                  { return sqlstore.MaxBatch }
func (l *oneLock) Close()                                        {}
func (l *oneLock) Sweep(context.Context, string) (string, error) { return "", nil }

func (l *oneLock) Acquire(_ context.Context, _ string, ops []*sqlstore.Op) error {
	return l.do("acquire", func() {
		op := ops[0]
		if !l.row.Live() {
			l.row = sqlstore.Row{Name: op.Name, State: sqlstore.Held, Owner: op.Owner, Token: l.row.Token + 1 + op.Spare, Left: op.TTL}
		}
		op.Row, op.Applied = l.row, l.row.Owner == op.Owner
	})
}

func (l *oneLock) Release(_ context.Context, ops []*sqlstore.Op) error {
	return l.do("release", func() {
		if l.row.Live() && l.row.Owner == ops[0].Owner {
			l.row.State, l.freed, ops[0].Applied = sqlstore.Free, time.Now(), true
		}
	})
}

func (l *oneLock) Poll(context.Context, []string) (rows []sqlstore.Row, err error) {
	err = l.do("poll", func() {
		if rows = []sqlstore.Row{l.row}; l.row.State == sqlstore.Free {
			rows[0].Left = time.Until(l.freed)
		}
	})
	return rows, err
}

func (l *oneLock) Enqueue(_ context.Context, _ string, tickets []sqlstore.Ticket) error {
	return l.do("enqueue", func() {
		for _, t := range tickets {
			if l.expiry[t.ID].IsZero() {
				l.arrivals++
				t.Arrival = l.arrivals
				l.since[t.ID] = time.Now().Add(-t.Age)
				l.tickets = append(l.tickets, t)
			}
			l.expiry[t.ID] = time.Now().Add(t.Left)
		}
	})
}

func (l *oneLock) Refresh(_ context.Context, ids []int64, ttl time.Duration) (found int, err error) {
	err = l.do("refresh", func() {
		for _, id := range ids {
			if !l.expiry[id].IsZero() {
				l.expiry[id] = time.Now().Add(ttl)
				found++
			}
		}
	})
	return found, err
}

func (l *oneLock) Dequeue(_ context.Context, ids []int64) error {
	return l.do("dequeue", func() {
		l.tickets = slices.DeleteFunc(l.tickets, func(t sqlstore.Ticket) bool { return slices.Contains(ids, t.ID) })
		for _, id := range ids {
			delete(l.expiry, id)
		}
	})
}

func (l *oneLock) Front(_ context.Context, names []string) (front []sqlstore.Ticket, err error) {
	err = l.do("front", func() {
		for _, t := range l.tickets {
			if t.Left = time.Until(l.expiry[t.ID]); t.Left > 0 && (names == nil || t.Name == names[0]) && len(front) < sqlstore.FrontSize {
				t.Age = time.Since(l.since[t.ID])
				front = append(front, t)
			}
		}
	})
	return front, err
}

// withHeldLock runs test while the owner "holder" has the lock.
func withHeldLock(t *testing.T, test func(*testing.T, *oneLock, *Store)) {
	synctest.Test(t, func(t *testing.T) {
		l := newOneLock(t)
		s := l.open()
		l.lock(s, "holder")
		test(t, l, s)
	})
}

func (l *oneLock) open() *Store {
	s := New(l, driver.Profile{})
	l.t.Cleanup(func() { s.Close(context.Background()) })
	return s
}

func fair(owner any) driver.Request {
	return driver.Request{Name: "a", Kind: driver.Mutex, Owner: fmt.Sprint(owner), TTL: time.Hour, Fair: true, Queue: true}
}

// lock returns the number of calls of Try.
func (l *oneLock) lock(s *Store, owner any) (tries int) {
	for {
		_, err := s.Try(l.t.Context(), fair(owner))
		busy, ok := errors.AsType[*driver.Busy](err)
		if tries++; !ok || s.Wait(l.t.Context(), fair(owner), busy) != nil {
			return tries
		}
	}
}

func (l *oneLock) unlock(s *Store, owner any) {
	if _, err := s.Release(l.t.Context(), driver.Hold{Name: "a", Owner: fmt.Sprint(owner)}); err != nil {
		l.t.Error(err)
	}
}

func (l *oneLock) fail(statement string) { l.do("test", func() { l.failing = statement }) }

func (l *oneLock) wantTickets(want int) {
	l.t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.tickets) != want {
		l.t.Errorf("there are %d tickets, want %d", len(l.tickets), want)
	}
}

func (l *oneLock) wantAtMost(statement string, limit int) {
	l.t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := l.calls[statement]; n > limit {
		l.t.Errorf("%d calls of %s, want at most %d", n, statement, limit)
	}
}

func TestFairCostPerGrant(t *testing.T) {
	const n = 2 * sqlstore.FrontSize
	withHeldLock(t, func(t *testing.T, l *oneLock, holder *Store) {
		granted := make(chan int, n)
		var wg sync.WaitGroup
		for i := range n {
			s := l.open()
			wg.Go(func() {
				if tries := l.lock(s, i); tries > 3 {
					t.Errorf("waiter %d tried %d times, want at most 3", i, tries)
				}
				granted <- i
				time.Sleep(10 * time.Millisecond)
				l.unlock(s, i)
				if s.tickets.Retire(sqlstore.TicketID("a", fmt.Sprint(i))) {
					t.Error("the client still has its ticket")
				}
			})
			time.Sleep(time.Millisecond)
		}
		began := time.Now()
		l.unlock(holder, "holder")
		for want := range n {
			if got := <-granted; got != want {
				t.Errorf("waiter %d got turn %d", got, want)
			}
		}
		wg.Wait()
		if d := time.Since(began) / n; d > 20*time.Millisecond {
			t.Errorf("a turn of 10ms took %v", d)
		}
		l.wantAtMost("enqueue", n)
		l.wantAtMost("acquire", 2*n+1)
		l.wantTickets(0)
	})
}

func TestTicketsShareStatements(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		before := runtime.NumGoroutine()
		for i := range sqlstore.MaxBatch {
			go func() {
				_, err := s.Try(t.Context(), fair(i))
				s.Watch(fair(i), err.(*driver.Busy), func() {})
			}()
		}
		time.Sleep(10 * time.Second)
		for statement, limit := range map[string]int{"acquire": 3, "enqueue": 4, "refresh": 10, "front": 130} {
			l.wantAtMost(statement, limit)
		}
		if n := runtime.NumGoroutine() - before; n > 10 {
			t.Errorf("the waiters use %d goroutines", n)
		}
		if front, _ := l.Front(t.Context(), nil); len(front) != sqlstore.FrontSize {
			t.Errorf("only %d tickets were kept", len(front))
		}
	})
}

func TestShortTTLsCostNoMoreRefreshes(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		for i := range sqlstore.FrontSize {
			r := fair(i)
			r.TTL = time.Duration(i+1) * 50 * time.Millisecond
			_, err := s.Try(t.Context(), r)
			s.Watch(r, err.(*driver.Busy), func() {})
		}
		time.Sleep(10 * time.Second)
		l.wantAtMost("refresh", 10)
		if front, _ := l.Front(t.Context(), nil); len(front) != sqlstore.FrontSize {
			t.Errorf("only %d tickets were kept", len(front))
		}
	})
}

func TestDeadWaitersExpireTogether(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		for i := range 10 {
			dead := l.open()
			dead.Try(t.Context(), fair(i))
			dead.Close(t.Context())
		}
		died := time.Now()
		l.unlock(s, "holder")
		l.lock(s, "next")
		if d := time.Since(died); d < 3*time.Second || d > 4101*time.Millisecond {
			t.Errorf("the lock was granted after %v, want 4s and at most one poll", d)
		}
	})
}

func TestDeletedTicketIsReplaced(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		go l.lock(s, "waiter")
		time.Sleep(time.Second)
		l.Dequeue(t.Context(), []int64{sqlstore.TicketID("a", "waiter")})
		time.Sleep(2 * time.Second)
		l.wantTickets(1)
	})
}

func TestLateTicketIsDeleted(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		l.fail("enqueue")
		if _, err := s.Try(t.Context(), fair("late")); !errors.Is(err, driver.ErrUnknown) {
			t.Errorf("Try returned %v, want ErrUnknown", err)
		}
		duplicate := slices.Clone(l.tickets)
		for range 2 {
			l.unlock(s, "late")
			l.wantTickets(0)
			l.Enqueue(t.Context(), "", duplicate)
		}
	})
}

func TestFailureEndsRefreshes(t *testing.T) {
	const maxTicketTTL = 4 * time.Second
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		s.Try(t.Context(), fair("first"))
		l.fail("front")
		if _, err := s.Try(t.Context(), fair("second")); !errors.Is(err, driver.ErrUnknown) {
			t.Errorf("a Try that left a ticket returned %v, want ErrUnknown", err)
		}
		l.fail("release")
		s.Release(t.Context(), driver.Hold{Name: "a", Owner: "first"})
		time.Sleep(maxTicketTTL + time.Millisecond)
		if front, _ := l.Front(t.Context(), nil); len(front) > 0 {
			t.Errorf("the tickets %v were kept", front)
		}
	})
}

func TestBlockLimit(t *testing.T) {
	withHeldLock(t, func(t *testing.T, l *oneLock, s *Store) {
		l.unlock(s, "holder")
		g, err := s.Try(t.Context(), driver.Request{Name: "a", Kind: driver.Mutex, TTL: time.Hour, Block: driver.MaxBlock})
		if g.First != 2 || g.Last != 65 {
			t.Errorf("Try returned %+v, %v, want the tokens 2 to 65", g, err)
		}
	})
}

func (*oneLock) Connections(context.Context) (sqlstore.Connections, error) {
	return sqlstore.Connections{}, nil
}
