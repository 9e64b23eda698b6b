package api

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// refillingStore imitates a refill by a release and a grant, which is atomic while no other
// client waits.
type refillingStore struct {
	*drivertest.Faulty
	refills     int
	beforeReply func()
}

func (s *refillingStore) Refill(ctx context.Context, r driver.Request) (first, last int64, err error) {
	s.refills++
	if released, _ := s.Release(ctx, driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner}); !released.Freed {
		return 0, 0, driver.ErrGone
	}
	r.Floor += 100 // blocks need not be adjacent
	g, err := s.Try(ctx, r)
	s.beforeReply()
	return g.First, g.Last, err
}

// A usedBlock is the last lease of a block, with two calls that came too late for that block.
type usedBlock struct {
	store  *refillingStore
	client *client
	last   *holdfast.Lease
	later  []call
}

func (e *env) useUpBlock(latency time.Duration) usedBlock {
	s := &refillingStore{Faulty: drivertest.NewFaulty(e.srv.Store()), beforeReply: func() {}}
	s.Next(drivertest.Try, drivertest.Fault{}, drivertest.Fault{After: latency})
	hc, err := holdfast.New(s, nil)
	e.noErr(err)
	e.Cleanup(func() { _ = hc.Close(context.Background()) })
	c := &client{Client: hc}
	calls := e.startBlock(c, nil, nil)
	time.Sleep(latency)
	e.unlock(calls[0].lease())
	return usedBlock{s, c, calls[1].lease(), []call{e.startCall(c, nil), e.startCall(c, nil)}}
}

func TestHoldIsRefilledThreeTimes(t *testing.T) {
	inBubble(t, func(e *env) {
		b := e.useUpBlock(0)
		for round := range 4 {
			e.unlock(b.last)
			first := b.later[0].lease()
			refilled := first.Fingerprint() == b.last.Fingerprint()
			if refilled != (round < 3) || first.Token() <= b.last.Token() || refilled && first.Token() <= b.last.Token()+100 {
				e.Errorf("round %d: refilled = %t, and token %d follows %d", round, refilled, first.Token(), b.last.Token())
			}
			e.unlock(first)
			b.last = b.later[1].lease()
			b.later = []call{e.startCall(b.client, nil), e.startCall(b.client, nil)}
		}
		e.unlock(b.last)
		e.wantGrants(b.later, 0, 1)
	})
}

func TestHoldIsReleasedIfARefillCannotHelp(t *testing.T) {
	for name, c := range map[string]struct {
		latency time.Duration
		prepare func(*env, usedBlock)
		refills int
	}{
		"the reply would be late": {6 * time.Millisecond, func(*env, usedBlock) { time.Sleep(5 * time.Millisecond) }, 0},
		"the hold was extended":   {0, func(e *env, b usedBlock) { e.noErr(b.last.Extend(e.Context(), time.Hour)) }, 0},
		"the reply is late":       {0, func(_ *env, b usedBlock) { b.store.beforeReply = func() { time.Sleep(10 * time.Millisecond) } }, 1},
		"the reply is lost":       {0, func(_ *env, b usedBlock) { b.store.Next(drivertest.Try, drivertest.Fault{LoseReply: true}) }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				b := e.useUpBlock(c.latency)
				c.prepare(e, b)
				e.unlock(b.last)
				next := b.later[0].lease()
				if next.Fingerprint() == b.last.Fingerprint() || b.store.refills != c.refills {
					e.Errorf("%d refills, want %d and a new grant", b.store.refills, c.refills)
				}
				e.unlock(next)
				e.unlock(b.later[1].lease())
			})
		})
	}
}

func TestCallDuringARefillGetsNoneOfItsTokens(t *testing.T) {
	inBubble(t, func(e *env) {
		b := e.useUpBlock(0)
		var during call
		b.store.beforeReply = func() {
			b.later[0].cancel()
			b.later[1].cancel()
			during = e.startCall(b.client, nil)
		}
		e.unlock(b.last)
		l := during.lease()
		if l.Fingerprint() == b.last.Fingerprint() {
			e.Error("the call got a token that was reserved before it began")
		}
		e.unlock(l)
	})
}

func TestUnlockReportsALossThatARefillFinds(t *testing.T) {
	inBubble(t, func(e *env) {
		b := e.useUpBlock(0)
		_, err := e.srv.Store().Release(e.Context(), *handleOf(b.last).Record())
		e.noErr(err)
		e.wantErr(b.last.Unlock(), holdfast.ErrLost)
		e.wantGrants(b.later, 0, 1)
	})
}

func TestRefillCountsTowardTheLimitOfUnlock(t *testing.T) {
	inBubble(t, func(e *env) {
		b, start := e.useUpBlock(0), time.Now()
		b.store.Partition(nil)
		e.wantErr(b.last.Unlock(), holdfast.ErrUnavailable)
		if took := time.Since(start); took != 3*time.Second || b.store.refills != 1 {
			e.Errorf("Unlock took %v with %d refills, want 3s with one", took, b.store.refills)
		}
		b.later[0].cancel()
		b.later[1].cancel()
		b.store.Heal()
	})
}
