package promises

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// Without renewals, the first holder outlives its lease as a paused one does.
func TestReleaseOfAnExpiredHoldAdmitsNobodyAfterErasure(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		s.releaseLate(true, func(context.Context, string) error { return nil })
	})
}

func TestReleaseOfARemovedHoldAdmitsNobodyAfterErasure(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		operator := s.client()
		s.releaseLate(false, func(ctx context.Context, name string) error {
			h, err := operator.Holder(ctx, name)
			if err != nil {
				return err
			}
			return operator.Revoke(ctx, h, &holdfast.RevokeOptions{Now: true})
		})
	})
}

// releaseLate erases the store 100 ms after a waiter has succeeded a holder, which then unlocks.
// The other waiters must stay out, because the successor still works.
func (s *site) releaseLate(noRenew bool, end func(ctx context.Context, name string) error) {
	s.Store.Need(s, stores.Erasure)
	s.needQueue() // A quorum's quarantine keeps all clients out.
	ctx, holder := s.within(3*time.Minute), s.client()
	waiters := []*holdfast.Client{s.client(), s.client(), s.client(), s.client()}
	var erased time.Time
	erase := func() {
		time.Sleep(100 * time.Millisecond)
		erased = time.Now()
		s.erase()
	}
	s.around(erase, func(k kind, erase func()) error {
		if k.mode != mutex && k.mode != fair && k.mode != writer {
			return nil
		}
		first := k
		first.noRenew = noRenew
		l, err := first.lock(ctx, holder)
		if err != nil {
			return err
		}
		entered := make(chan entry, len(waiters))
		for _, c := range waiters {
			go func() { entered <- <-k.start(ctx, c) }()
		}
		time.Sleep(3 * time.Second)
		if err := end(ctx, k.name); err != nil {
			return err
		}
		successor := <-entered
		if successor.err != nil {
			return successor.err
		}
		defer successor.unlock()
		erase()
		_ = l.Unlock() // The lease is lost.
		select {
		case e := <-entered:
			return fmt.Errorf("a wait ended %v after the erasure, with the error %v", e.at.Sub(erased), e.unlock())
		case <-time.After(defaultTTL / 2):
			return nil
		}
	})
}
