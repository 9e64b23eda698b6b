package record_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/record"
	"pgregory.net/rapid"
)

func (e *env) setLatch(c *client, count int) *holdfast.Latch {
	e.Helper()
	l := c.Latch("k", nil)
	if set, err := l.Set(e.Context(), count); !set {
		e.Fatalf("the latch was not set: %v", err)
	}
	return l
}

func (e *env) wantCount(want int) {
	e.Helper()
	if got, err := e.open().Latch("k", nil).Count(e.Context()); got != want || err != nil {
		e.Errorf("Count = %d, %v; want %d", got, err, want)
	}
}

type latchStep struct {
	Op   string
	Pick int
}

// The model is a number. Writes are lost, late and repeated.
func TestLatchMatchesModel(t *testing.T) {
	checkModel(t, func(t *rapid.T) latchStep {
		ops := []string{"set", "down", "down", "down", "wait", "wait", "clear", "sleep"}
		return latchStep{rapid.SampledFrom(ops).Draw(t, "op"), rapid.IntRange(0, 59).Draw(t, "pick")}
	}, func(e *env, steps []latchStep) error {
		clients, ctx := []*client{e.open(), e.open()}, e.Context()
		e.setLatch(clients[0], 0)
		var count int
		var waiters []*call
		for i, s := range steps {
			c := clients[s.Pick/30]
			l := c.Latch("k", nil)
			c.net.Next(drivertest.Put, survivable[s.Pick%len(survivable)])
			var got, want any
			var err error
			switch s.Op {
			case "set":
				got, err = l.Set(ctx, 1+s.Pick%5)
				if want = count == 0; count == 0 {
					count = 1 + s.Pick%5
				}
			case "down":
				want, count = count-1, max(count-1, 0)
				got, err = l.CountDown(ctx)
			case "clear":
				count, err = 0, l.Clear(ctx)
			case "wait":
				waiters = append(waiters, e.start(l.Wait))
			case "sleep":
				time.Sleep(time.Duration(s.Pick) * time.Second)
			}
			settle()
			if stored, _ := l.Count(ctx); err != nil || got != want || stored != count {
				return fmt.Errorf("step %d returned %v, %v, want %v; the count is %d, want %d", i, got, err, want, stored, count)
			}
			for _, w := range waiters {
				if w.returned() != (count == 0) || w.returned() && w.err != nil {
					return fmt.Errorf("step %d: with a count of %d, a waiter has returned: %v", i, count, w.returned())
				}
			}
			if count == 0 {
				waiters = nil
			}
		}
		return nil
	})
}

func TestConcurrentCountDownsCountOnceEach(t *testing.T) {
	inBubble(t, func(e *env) {
		const clients, each = 10, 20
		e.setLatch(e.open(), clients*each+1)
		var wg sync.WaitGroup
		var seen sync.Map
		for i := range clients {
			c := e.open()
			c.net.Plan(func(call drivertest.Call) drivertest.Fault {
				return drivertest.Fault{Before: time.Millisecond, LoseReply: (call.N+i)%7 == 0, Err: driver.ErrUnknown}
			})
			for range each {
				wg.Go(func() {
					left, err := c.Latch("k", nil).CountDown(e.Context())
					if _, again := seen.LoadOrStore(left, true); again || err != nil {
						e.Errorf("CountDown = %d, %v; repeated: %v", left, err, again)
					}
				})
			}
		}
		wg.Wait()
		e.wantCount(1)
	})
}

// A resent count-down finds its ID among the later updates, or admits that it cannot tell.
func TestCountDownAfterLostReply(t *testing.T) {
	for later, want := range map[int]error{255: nil, 256: holdfast.ErrUnknown} {
		inBubble(t, func(e *env) {
			l, slow := e.setLatch(e.open(), 1000), e.open()
			slow.net.Next(drivertest.Put, drivertest.Fault{LoseReply: true})
			down := e.start(func(ctx context.Context) error { return errorOf(slow.Latch("k", nil).CountDown(ctx)) })
			settle()
			for range later {
				e.must(errorOf(l.CountDown(e.Context())))
			}
			e.wantErr(down.wait(), want)
			e.wantCount(999 - later)
		})
	}
}

// The latch's versions show that the list of updates is complete, although it is full.
func TestCountDownAfterLostRequest(t *testing.T) {
	inBubble(t, func(e *env) {
		l, slow := e.setLatch(e.open(), 1000), e.open()
		slow.net.Next(drivertest.Put, drivertest.Fault{LoseRequest: true})
		down := e.start(func(ctx context.Context) error { return errorOf(slow.Latch("k", nil).CountDown(ctx)) })
		settle()
		for range 256 {
			e.must(errorOf(l.CountDown(e.Context())))
		}
		e.must(down.wait())
		e.wantCount(999 - 256)
	})
}

func TestCountDownSaysWhetherItMayHaveCounted(t *testing.T) {
	for fault, unknown := range map[*drivertest.Fault]bool{
		{LoseReply: true}: true, {LoseRequest: true, Err: driver.ErrUnavailable}: false,
	} {
		inBubble(t, func(e *env) {
			c := e.open()
			l := e.setLatch(c, 2)
			c.always(drivertest.Put, *fault)
			if _, err := l.CountDown(e.Context()); errors.Is(err, holdfast.ErrUnknown) != unknown || errors.Is(err, holdfast.ErrUnavailable) == unknown {
				e.Errorf("with %+v, CountDown returned %v", *fault, err)
			}
		})
	}
}

func TestLatchWaiterNeedsNoNotification(t *testing.T) {
	for name, open := range map[string]func(*env, *holdfast.Latch){
		"counted down": func(e *env, l *holdfast.Latch) { e.must(errorOf(l.CountDown(e.Context()))) },
		"deleted":      func(e *env, _ *holdfast.Latch) { e.server.Forget() },
		"deleted and set again": func(e *env, l *holdfast.Latch) {
			e.server.Forget()
			e.must(errorOf(l.Set(e.Context(), 1)))
		},
		"set again many times": func(e *env, l *holdfast.Latch) {
			for range 128 { // so that the record has just dropped the waiter's update
				e.must(errors.Join(errorOf(l.CountDown(e.Context())), errorOf(l.Set(e.Context(), 1))))
			}
		},
		"set again": func(e *env, l *holdfast.Latch) {
			e.must(errors.Join(errorOf(l.CountDown(e.Context())), errorOf(l.Set(e.Context(), 1))))
		},
	} {
		inBubble(t, func(e *env) {
			l, deaf := e.setLatch(e.open(), 1), e.open()
			deaf.always(drivertest.WaitValue, drivertest.Fault{LoseReply: true})
			w := e.start(deaf.Latch("k", nil).Wait)
			settle()
			open(e, l)
			want := map[string]error{"deleted": holdfast.ErrUnknown, "deleted and set again": holdfast.ErrUnknown}[name]
			if time.Sleep(record.PollInterval); !w.returned() || !errors.Is(w.err, want) {
				e.Errorf("%s: the waiter has not returned %v", name, want)
			}
		})
	}
}

// A read that was under way before the latch was set must not release a later waiter.
func TestLatchWaiterIgnoresEarlierRead(t *testing.T) {
	inBubble(t, func(e *env) {
		l, c := e.setLatch(e.open(), 1), e.open()
		first := e.start(c.Latch("k", nil).Wait)
		settle()
		c.net.Next(drivertest.Get, drivertest.Fault{After: time.Second})
		e.must(l.Clear(e.Context()))
		settle()
		e.must(errorOf(l.Set(e.Context(), 1)))
		second := e.start(c.Latch("k", nil).Wait)
		e.must(first.wait())
		if time.Sleep(time.Minute); second.returned() {
			e.Errorf("a waiter returned %v although the latch is closed", second.err)
		}
	})
}

func TestIdleLatchWaitersShareRequests(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		l := e.setLatch(c, 1)
		var waiters []*call
		for range 1000 {
			waiters = append(waiters, e.start(l.Wait))
		}
		settle()
		c.net.Forget()
		time.Sleep(10 * record.PollInterval)
		if n := len(c.net.Calls(drivertest.Get)); n != 10 {
			e.Errorf("the waiters sent %d reads in 10 poll intervals", n)
		}
		e.must(l.Clear(e.Context()))
		for _, w := range waiters {
			e.must(w.wait())
		}
		settle()
		c.net.Forget()
		if time.Sleep(time.Minute); len(c.net.Calls()) > 0 {
			e.Errorf("requests continued without waiters: %+v", c.net.Calls())
		}
	})
}

func TestLatchWaitEnds(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		l := e.setLatch(c, 3)
		err := c.Latch("k", &holdfast.LatchOptions{Wait: time.Minute}).Wait(e.Context())
		e.wantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
		if want := `latch "k": closed with a count of 3, waited 1m0s (the limit of Wait)`; err.Error() != want {
			e.Errorf("error = %q, want %q", err, want)
		}

		w := e.start(l.Wait)
		settle()
		w.cancel()
		e.wantErr(w.wait(), holdfast.ErrHeld, context.Canceled)

		w = e.start(l.Wait)
		settle()
		c.net.Partition(nil)
		time.Sleep(20 * time.Second)
		c.net.Heal()
		if time.Sleep(time.Minute); w.returned() {
			e.Fatalf("a short outage ended the wait: %v", w.err)
		}
		c.net.Partition(nil)
		e.wantErr(w.wait(), holdfast.ErrUnavailable)
		c.net.Heal()

		w = e.start(l.Wait)
		settle()
		e.must(c.Close(e.Context()))
		e.wantErr(w.wait(), holdfast.ErrClosed)
	})
}

func TestLatchStaysOpenFor90Days(t *testing.T) {
	inBubble(t, func(e *env) {
		const day = 24 * time.Hour
		e.must(errorOf(e.setLatch(e.open(), 1).CountDown(e.Context())))
		service := e.open().Latch("k", nil)
		for _, d := range []time.Duration{day, 88 * day} {
			time.Sleep(d)
			e.must(service.Wait(e.Context()))
			if exists, err := service.Exists(e.Context()); !exists {
				e.Errorf("Exists = false, %v", err)
			}
		}
		time.Sleep(2 * day)
		e.wantErr(service.Wait(e.Context()), holdfast.ErrNotHeld)
	})
}

func TestUnknownLatchFailsUntilItIsSetToZero(t *testing.T) {
	inBubble(t, func(e *env) {
		l := e.open().Latch("k", nil)
		for _, err := range []error{errorOf(l.CountDown(e.Context())), l.Wait(e.Context())} {
			e.wantErr(err, holdfast.ErrNotHeld)
			e.wantText(err, "never set", "a count of 0")
		}
		e.must(errorOf(l.Set(e.Context(), 0)))
		e.must(errors.Join(errorOf(l.CountDown(e.Context())), l.Wait(e.Context())))
	})
}

func TestOpenLatchFreesItsNameAfterAnHour(t *testing.T) {
	for kind, use := range map[string]func(*env, *client) error{
		"job": func(e *env, c *client) error { return errorOf(c.Once("k", time.Hour, nil).Do(e.Context(), noop)) },
		"election": func(e *env, c *client) error {
			term, err := c.Election("k", nil).Campaign(e.Context(), "v")
			if err != nil {
				return err
			}
			return term.Unlock()
		},
	} {
		t.Run(kind, func(t *testing.T) {
			inBubble(t, func(e *env) {
				c := e.open()
				e.setLatch(c, 0)
				e.wantErr(use(e, c), holdfast.ErrKind)
				time.Sleep(time.Hour)
				e.must(use(e, c))
			})
		})
	}
}
