package api

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// call is a Lock call for "k" in another goroutine.
type call struct {
	e      *env
	cancel context.CancelFunc
	result chan *holdfast.Lease
}

// startCall returns once the call is blocked.
func (e *env) startCall(c *client, o *holdfast.MutexOptions) call {
	return e.start(c.Mutex("k", o).Lock)
}

// start is like startCall for any kind of lock.
func (e *env) start(lock func(context.Context) (*holdfast.Lease, error)) call {
	ctx, cancel := context.WithCancel(e.Context())
	result := make(chan *holdfast.Lease, 1)
	go func() {
		l, _ := lock(ctx)
		result <- l
	}()
	synctest.Wait()
	return call{e, cancel, result}
}

// lease fails the test unless the call acquires the lock without time passing.
func (c call) lease() *holdfast.Lease {
	c.e.Helper()
	synctest.Wait()
	if len(c.result) == 0 {
		c.e.Fatal("the call is still waiting")
	}
	l := <-c.result
	c.e.noErr(l.Check())
	return l
}

// startBlock starts a call for each of the options, all before the first one's request.
func (e *env) startBlock(c *client, options ...*holdfast.MutexOptions) (calls []call) {
	l := e.lock(c, "k", nil)
	for _, o := range options {
		calls = append(calls, e.startCall(c, o))
	}
	e.unlock(l)
	return calls
}

// wantGrants unlocks each call after the given time, and counts their distinct holds.
func (e *env) wantGrants(calls []call, work time.Duration, want int) {
	e.Helper()
	holds := map[string]bool{}
	var token int64
	for _, c := range calls {
		l := c.lease()
		if l.Token() <= token {
			e.Errorf("token %d follows %d", l.Token(), token)
		}
		token, holds[l.Fingerprint()] = l.Token(), true
		time.Sleep(work)
		e.unlock(l)
	}
	if len(holds) != want {
		e.Errorf("%d calls used %d grants, want %d", len(calls), len(holds), want)
	}
}

func TestLocalHandoff(t *testing.T) {
	for name, c := range map[string]struct {
		options holdfast.MutexOptions
		work    time.Duration
		grants  int
	}{
		"default":   {grants: 1},
		"window":    {work: 4 * time.Millisecond, grants: 2},
		"slow":      {work: time.Second, grants: 6},
		"NoHandoff": {options: holdfast.MutexOptions{NoHandoff: true}, grants: 6},
		"Fair":      {options: holdfast.MutexOptions{Fair: true}, grants: 6},
		"NoRenew":   {options: holdfast.MutexOptions{NoRenew: true}, grants: 6},
		"MaxHold":   {options: holdfast.MutexOptions{MaxHold: time.Hour}, grants: 6},
		"AtLeast":   {options: holdfast.MutexOptions{AtLeast: time.Millisecond}, work: time.Millisecond, grants: 6},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a, o := e.open(nil), &c.options
				e.wantGrants(e.startBlock(a, o, o, o, o, o, o), c.work, c.grants)
				if got := len(a.calls(drivertest.Release)); got != 1+c.grants || !e.free("k") {
					e.Errorf("%d releases, want %d and a free lock", got, 1+c.grants)
				}
				acquired := a.events.of(holdfast.Acquired)
				for i, ev := range a.events.of(holdfast.Released)[1:7] {
					if ev.Token != acquired[i+1].Token || ev.Held != c.work {
						e.Errorf("event %+v does not match %+v", ev, acquired[i+1])
					}
				}
			})
		})
	}
}

func TestLocalHandoffKeepsOptionsApart(t *testing.T) {
	inBubble(t, func(e *env) {
		e.wantGrants(e.startBlock(e.open(nil), nil, nil, ttlOptions, nil), 0, 3)
	})
}

func TestBlockSizeFollowsItsUse(t *testing.T) {
	for work, want := range map[time.Duration][]int{
		0:                    {1, 64, 128, 256, 52},
		4 * time.Millisecond: {1, 64, 64, 64, 64},
	} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			for _, c := range e.startBlock(a, make([]*holdfast.MutexOptions, 500)...) {
				l := c.lease()
				time.Sleep(work)
				e.unlock(l)
			}
			var got []int
			for _, try := range a.calls(drivertest.Try)[:len(want)] {
				got = append(got, try.Request.Block)
			}
			if !slices.Equal(got, want) {
				e.Errorf("turns of %v: blocks of %v, want %v", work, got, want)
			}
		})
	}
}

// smallBlocks reserves at most two tokens.
type smallBlocks struct{ driver.Store }

func (s smallBlocks) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	r.Block = min(r.Block, 2)
	return s.Store.Try(ctx, r)
}

func TestLocalHandoffStaysInItsBlock(t *testing.T) {
	inBubble(t, func(e *env) {
		e.wantGrants(e.startBlock(e.openOn(smallBlocks{e.srv.Store()}, nil), nil, nil, nil, nil), 0, 2)
	})
}

// The store loses a hold that has a spare token, and grants the lock to another client.
func TestLaterCallGetsNoReservedToken(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		calls := e.startBlock(a, nil, nil)
		first := calls[0].lease()
		calls[1].cancel()
		_, err := e.srv.Store().Release(e.Context(), *handleOf(first).Record())
		e.noErr(err)
		other := e.lock(e.open(nil), "k", nil)
		e.unlock(other)

		later := e.startCall(a, nil)
		e.wantErr(first.Unlock(), holdfast.ErrLost)
		if l := later.lease(); l.Token() <= other.Token() {
			e.Errorf("token %d follows %d", l.Token(), other.Token())
		}
	})
}

func TestPassedLeasesAreIndependent(t *testing.T) {
	inBubble(t, func(e *env) {
		calls := e.startBlock(e.open(nil), nil, nil)
		first := calls[0].lease()
		ctx := first.Context()
		e.unlock(first)
		second := calls[1].lease()
		e.wantErr(context.Cause(ctx), holdfast.ErrNotHeld)
		e.wantErr(first.Unlock(), holdfast.ErrNotHeld)
		_, err := handleOf(first).Reenter(driver.Mutex)
		e.wantErr(err, holdfast.ErrNotHeld)
		time.Sleep(time.Hour)
		e.noErr(second.Context().Err())
		e.unlock(second)
	})
}

func TestRevocationEndsLocalHandoff(t *testing.T) {
	inBubble(t, func(e *env) {
		operator := e.open(nil)
		calls := e.startBlock(e.open(nil), nil, nil, nil)
		first := calls[0].lease()
		holders, err := operator.HoldersOf(e.Context(), "k")
		e.noErr(err)
		e.unlock(first)
		second := calls[1].lease()
		e.noErr(operator.Revoke(e.Context(), holders[0], nil))
		synctest.Wait()
		e.wantErr(second.Check(), holdfast.ErrRevoked)
		e.unlock(second)
		e.unlock(calls[2].lease())
	})
}

// The observer runs after Unlock has decided to pass the lock on.
func TestSuccessorLeavesDuringHandoff(t *testing.T) {
	inBubble(t, func(e *env) {
		onRelease := func() {}
		c, err := holdfast.New(e.srv.Store(), &holdfast.Options{Observer: func(_ context.Context, ev holdfast.Event) {
			if ev.Kind == holdfast.Released {
				onRelease()
			}
		}})
		e.noErr(err)
		ctx, cancel := context.WithTimeout(e.Context(), time.Minute)
		defer cancel()
		defer c.Close(ctx)
		calls := e.startBlock(&client{Client: c}, nil, nil)
		onRelease = func() {
			calls[1].cancel()
			synctest.Wait()
		}
		e.unlock(calls[0].lease())
		synctest.Wait()
		if !e.free("k") {
			e.Error("the lock is still held")
		}
	})
}
