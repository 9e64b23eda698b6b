package api

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

const trip = 10 * time.Millisecond

// delayReplies makes each request take one trip, unless faults has a fault for its method and name.
func (c *client) delayReplies(m drivertest.Method, faults map[string]drivertest.Fault) {
	c.net.Plan(func(call drivertest.Call) drivertest.Fault {
		if f, ok := faults[call.Name]; ok && call.Method == m {
			return f
		}
		return drivertest.Fault{After: trip}
	})
}

// faultOnce injects f into the next matching request, and delays the replies to all others.
func (c *client) faultOnce(m drivertest.Method, name string, f drivertest.Fault, delay time.Duration) (injected *atomic.Bool) {
	injected = new(atomic.Bool)
	c.net.Plan(func(call drivertest.Call) drivertest.Fault {
		if call.Method == m && call.Name == name && !injected.Swap(true) {
			return f
		}
		return drivertest.Fault{After: delay}
	})
	return injected
}

// namesOf returns the sorted one-letter names of the client's events of a kind.
func (c *client) namesOf(kind holdfast.EventKind) string {
	var names []string
	for _, ev := range c.events.of(kind) {
		names = append(names, ev.Name)
	}
	slices.Sort(names)
	return strings.Join(names, "")
}

// queuedNames returns the names for which the client has asked for a ticket.
func (c *client) queuedNames() string {
	var names []string
	for _, call := range c.calls(drivertest.Try) {
		if call.Request.Queue {
			names = append(names, call.Name)
		}
	}
	return strings.Join(slices.Compact(names), "")
}

func numberedNames(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprintf("%04d", i))
	}
	return names
}

func TestMultiAsksForFreeNamesTogether(t *testing.T) {
	for batches, want := range map[bool]time.Duration{true: trip, false: 10 * trip} {
		inBubble(t, func(e *env) {
			var s driver.Store = e.srv.Store()
			if batches {
				s = bulkStore{s}
			}
			a := e.openOn(s, nil)
			a.delayReplies(drivertest.Try, nil)
			m := a.Multi(numberedNames(80), nil)
			for i, lock := range []func(context.Context) (*holdfast.MultiLease, error){m.Lock, m.TryLock} {
				start, want := time.Now(), want+time.Duration(i)*trip // TryLock's first name goes alone.
				l, err := lock(e.Context())
				if took := time.Since(start); took != want {
					e.Errorf("with Batches %v, 80 names took %v, want %v", batches, took, want)
				}
				e.noErr(errors.Join(err, l.Unlock()))
			}
		})
	}
}

func TestMultiStopsAskingOnceANameIsHeld(t *testing.T) {
	inBubble(t, func(e *env) {
		a, names := e.open(nil), numberedNames(80)
		defer e.unlock(e.lock(e.open(nil), names[1], nil))
		a.delayReplies(drivertest.Try, map[string]drivertest.Fault{names[1]: {After: trip / 2}})
		e.wantErr(a.Multi(names, nil).TryDo(e.Context(), noopMulti), holdfast.ErrHeld)
		if n := len(a.calls(drivertest.Try)); n != 1+8 {
			e.Errorf("sent %d requests, want only the first and the next 8", n)
		}
		e.wantHeldNames(a, names[1])
	})
}

// Each call's requests are fast for the name that is slow for the other.
func TestOneOfTwoCallsNearTheirDeadlineGetsAFreeList(t *testing.T) {
	for _, wait := range []time.Duration{0, time.Millisecond} {
		inBubble(t, func(e *env) {
			results := make(chan error)
			for _, slow := range []string{"a", "b"} {
				c := e.open(nil)
				c.delayReplies(drivertest.Try, map[string]drivertest.Fault{slow: {Before: trip / 2}})
				m := c.multi("ab", &holdfast.MultiOptions{Wait: wait})
				lock := m.Lock
				if wait == 0 {
					lock = m.TryLock
				}
				go func() {
					l, err := lock(e.Context())
					if time.Sleep(time.Second); err == nil {
						err = l.Unlock()
					}
					results <- err
				}()
			}
			if first, second := <-results, <-results; first != nil && second != nil {
				e.Errorf("with Wait %v, both calls failed: %v; %v", wait, first, second)
			}
		})
	}
}

func TestMultiQueuesOnlyAfterTheLaterNamesAreReleased(t *testing.T) {
	for _, fair := range []bool{false, true} {
		inBubble(t, func(e *env) {
			a, b := e.openOn(&ticketStore{Store: e.srv.Store()}, nil), e.open(nil)
			first, second := e.lock(b, "b", nil), e.lock(b, "d", nil)
			a.delayReplies(drivertest.Release, map[string]drivertest.Fault{"e": {After: time.Second}})
			call := e.startMulti(a.multi("abcde", &holdfast.MultiOptions{Fair: fair}))
			time.Sleep(time.Second)
			if got := a.queuedNames(); got != "" {
				e.Errorf("queued for %q before the last release was confirmed", got)
			}
			time.Sleep(time.Second)
			if got := a.queuedNames(); got != "b" {
				e.Errorf("queued for %q, want b", got)
			}
			e.wantHeldNames(b, "abd")

			e.unlock(first)
			time.Sleep(time.Second)
			e.wantHeldNames(b, "abcd")
			e.unlock(second)
			<-call.done
			e.noErr(errors.Join(call.err, call.lease.Unlock()))
			got := [3]string{a.namesOf(holdfast.Acquired), a.namesOf(holdfast.Released), a.namesOf(holdfast.GivenBack)}
			if want := [3]string{"abcde", "abcde", "ce"}; got != want || a.namesOf(holdfast.Waited) != "" {
				e.Errorf("acquired, released and given back: %q, want %q and no failed wait", got, want)
			}
		})
	}
}

// The waiter's turn has come, but its request is slow.
func TestMultiPassesNoWaiter(t *testing.T) {
	for _, fair := range []bool{false, true} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			waiter := a // Without Fair, this store keeps no order among clients.
			if fair {
				waiter = e.open(nil)
			}
			blocker := e.lock(a, "b", nil)
			served := make(chan *holdfast.Lease, 1)
			go func() { served <- e.lock(waiter, "b", &holdfast.MutexOptions{Fair: fair}) }()
			synctest.Wait()
			waiter.faultOnce(drivertest.Try, "b", drivertest.Fault{Before: time.Second}, 0)
			e.unlock(blocker)
			synctest.Wait()
			call := e.startMulti(a.multi("ab", &holdfast.MultiOptions{Fair: fair}))
			if call.returned() {
				e.Fatalf("with Fair %v, the Multi has passed the waiter: %v", fair, call.err)
			}
			e.unlock(<-served)
			<-call.done
			e.noErr(errors.Join(call.err, call.lease.Unlock()))
		})
	}
}

func TestMultiSurvivesAFaultOfOneRequest(t *testing.T) {
	faults := map[string]drivertest.Fault{
		"lost request": {LoseRequest: true},
		"lost reply":   {LoseReply: true},
		"late request": {Before: 4 * time.Second},
		"late reply":   {After: 4 * time.Second},
		"repeated":     {Again: []time.Duration{0, trip}},
	}
	for name, fault := range faults {
		for _, at := range []drivertest.Call{
			{Method: drivertest.Try, Name: "a"}, {Method: drivertest.Try, Name: "c"}, {Method: drivertest.Release, Name: "c"},
		} {
			t.Run(fmt.Sprintf("%s/%v %s", name, at.Method, at.Name), func(t *testing.T) {
				inBubble(t, func(e *env) {
					a, b := e.open(nil), e.open(nil)
					e.noErr(a.Do(e.Context(), "z", noop)) // Only a store that has replied is retried.
					blocker := e.lock(b, "b", nil)
					injected := a.faultOnce(at.Method, at.Name, fault, 2*trip)
					call := e.startMulti(a.multi("abcd", nil))
					time.Sleep(10 * time.Second)
					e.wantHeldNames(b, "ab")
					e.unlock(blocker)
					<-call.done
					e.noErr(errors.Join(call.err, call.lease.Unlock()))
					e.wantHeldNames(b, "")
					if !injected.Load() {
						e.Error("the fault was not injected")
					}
				})
			})
		}
	}
}

func TestLimitsOfAMultiHoldWhileNoReleaseIsConfirmed(t *testing.T) {
	for _, tt := range []struct {
		options holdfast.MultiOptions
		after   time.Duration
		want    error
	}{
		{holdfast.MultiOptions{Wait: 5 * time.Second}, 5*time.Second + trip, holdfast.ErrHeld}, // with the lookup of the holder
		{holdfast.MultiOptions{Patience: time.Second}, trip + time.Second, holdfast.ErrUnavailable},
		{holdfast.MultiOptions{}, trip + 30*time.Second, holdfast.ErrUnavailable},
	} {
		inBubble(t, func(e *env) {
			a, start := e.openOn(&ticketStore{Store: e.srv.Store()}, nil), time.Now()
			defer e.unlock(e.lock(e.open(nil), "a", nil))
			a.delayReplies(drivertest.Release, map[string]drivertest.Fault{"b": {LoseRequest: true}})
			e.wantErr(a.multi("ab", &tt.options).Do(e.Context(), noopMulti), tt.want)
			if took := time.Since(start); took != tt.after || a.queuedNames() != "" {
				e.Errorf("%+v: failed after %v with tickets for %q, want %v and none", tt.options, took, a.queuedNames(), tt.after)
			}
		})
	}
}

func TestPatientMultiGoesOnOnceAnUnreleasedNameHasExpired(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		blocker := e.lock(b, "a", nil)
		a.delayReplies(drivertest.Release, map[string]drivertest.Fault{"b": {LoseRequest: true}})
		call := e.startMulti(a.multi("ab", &holdfast.MultiOptions{Patience: -1}))
		time.Sleep(time.Minute)
		e.wantHeldNames(b, "a")
		a.net.Plan(nil)
		e.unlock(blocker)
		<-call.done
		e.noErr(errors.Join(call.err, call.lease.Unlock()))
	})
}

func TestMultiGivesUpOnASilentStoreAsSoonAsAMutex(t *testing.T) {
	for _, o := range []holdfast.MultiOptions{{Wait: time.Second}, {Patience: time.Second}} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			e.noErr(a.multi("ab", nil).Do(e.Context(), noopMulti))
			a.net.Partition(nil)
			start := time.Now()
			e.wantErr(a.Mutex("z", &holdfast.MutexOptions{Wait: o.Wait, Patience: o.Patience}).Do(e.Context(), noop), holdfast.ErrUnavailable)
			want := time.Since(start)
			e.wantErr(a.multi("ab", &o).Do(e.Context(), noopMulti), holdfast.ErrUnavailable)
			if took := time.Since(start) - want; took != want {
				e.Errorf("%+v: gave up after %v, want %v", o, took, want)
			}
		})
	}
}

func TestMultiThatIsCanceledDuringItsRequestsHoldsNothing(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		a.delayReplies(drivertest.Try, map[string]drivertest.Fault{"b": {After: time.Second}})
		call := e.startMulti(a.multi("abc", nil))
		time.Sleep(2 * trip)
		if call.cancel(); !call.returned() {
			e.Fatal("a canceled call waits for a reply")
		}
		e.wantErr(call.err, context.Canceled)
		time.Sleep(2 * time.Second)
		e.wantHeldNames(a, "")
	})
}

func TestLossOfANameThatIsGivenBackIsNotReported(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		defer e.unlock(e.lock(b, "a", nil))
		a.delayReplies(drivertest.Try, map[string]drivertest.Fault{"a": {After: time.Second}})
		call := e.startMulti(a.multi("ab", &holdfast.MultiOptions{Wait: 5 * time.Second}))
		time.Sleep(2 * trip)
		e.revoke(b, e.holder(b, "b"), nil)
		<-call.done
		e.wantErr(call.err, holdfast.ErrHeld)
		if got := a.namesOf(holdfast.Lost) + a.namesOf(holdfast.Acquired); got != "" {
			e.Errorf("got events for %q, which the caller has never held", got)
		}
	})
}
