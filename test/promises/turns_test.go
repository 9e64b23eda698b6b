package promises

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// Each call joins the queue behind the other client's, and gives up soon after it is first.
func TestShortWaitsGetFreeLock(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		waitsGetFreeLock(s, time.Second, 10*time.Second)
		waitsGetFreeLock(s, 5*time.Millisecond, 100*time.Millisecond)
	})
}

func waitsGetFreeLock(s *site, wait, hold time.Duration) {
	const bound = 6 * time.Second
	ctx, holder := s.within(2*time.Minute), s.client()
	waiters := []*holdfast.Client{s.client(), s.client()}
	s.eachKind(func(k kind) error {
		if k.mode == permit {
			k.mode = allPermits
		}
		l, err := k.rival().lock(ctx, holder)
		if err != nil {
			return err
		}
		var wg sync.WaitGroup
		defer wg.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		k.wait = wait
		ended := make(chan error, len(waiters))
		for _, c := range waiters {
			wg.Go(func() {
				err := holdfast.ErrHeld
				for errors.Is(err, holdfast.ErrHeld) && ctx.Err() == nil {
					err = k.hold(ctx, c, 0)
				}
				ended <- err
			})
			time.Sleep(wait / 2)
		}
		time.Sleep(hold)
		if err := l.Unlock(); err != nil {
			return err
		}
		select {
		case err := <-ended:
			return err
		case <-time.After(bound):
			return fmt.Errorf("nobody got the free lock within %v, with a Wait of %v", bound, wait)
		}
	})
}

func TestDistantClientGetsItsTurn(t *testing.T) {
	testutil.SkipIfShort(t, "ten seconds of a processor")
	eachStore(t, busy, func(s *site) {
		const work = 100 * time.Millisecond
		far, link := s.remote()
		link.Delay(100 * time.Millisecond)
		near := []*holdfast.Client{s.client(), s.client(), s.client(), s.client()}
		ctx := s.within(3 * time.Minute)
		s.eachKind(func(k kind) error {
			var wg sync.WaitGroup
			defer wg.Wait()
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			busy := k
			if k.mode == writer {
				busy.mode = reader
			}
			for _, c := range near {
				wg.Go(func() {
					for ctx.Err() == nil {
						if err := busy.hold(ctx, c, work); err != nil && ctx.Err() == nil {
							s.Errorf("%s: a near client: %v", k.name, err)
						}
					}
				})
				time.Sleep(work / 4)
			}
			k.wait = 30 * time.Second
			for range 3 {
				time.Sleep(time.Second)
				l, err := k.lock(ctx, far)
				if err != nil {
					return err
				}
				time.Sleep(time.Second)
				if l.SessionTimeout() == 0 { // A session renews all holds at once.
					err = l.Extend(ctx, defaultTTL)
					time.Sleep(700 * time.Millisecond)
				}
				if err := errors.Join(err, l.Unlock()); err != nil {
					return err
				}
			}
			return nil
		})
	})
}
