package drivertest_test

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// callDefects are defects in waiting, cancellation, Close, batch renewal and the
// handling of duplicate requests.
var callDefects = map[string]defect{
	"never notifies waiters": {"waiting/release waiting/again waiting/rest waiting/break", func(s *hookedStore) {
		s.wait = func(ctx context.Context, _ driver.Request, b *driver.Busy) error { return sleep(ctx, b.Left) }
	}},
	"misses a release before Wait": {"waiting/missed", func(s *hookedStore) {
		s.wait = func(ctx context.Context, r driver.Request, b *driver.Busy) error {
			if s.holding(ctx, r.Name).Owner == "" {
				return sleep(ctx, b.Left)
			}
			return s.fullStore.Wait(ctx, r, b)
		}
	}},
	"does not wake at expiry": {"waiting/expiry waiting/rest", func(s *hookedStore) {
		s.wait = func(ctx context.Context, r driver.Request, b *driver.Busy) error {
			if b.Left > 3*time.Second {
				return s.fullStore.Wait(ctx, r, b)
			}
			return sleep(ctx, time.Hour)
		}
	}},
	"wakes each client once": {"waiting/everybody waiting/again", func(s *hookedStore) {
		var n atomic.Int64
		s.wait = func(ctx context.Context, r driver.Request, b *driver.Busy) error {
			if n.Add(1) > 1 {
				return sleep(ctx, time.Hour)
			}
			return s.fullStore.Wait(ctx, r, b)
		}
	}},
	"Wait counts Left from its start": {"waiting/expiry", func(s *hookedStore) {
		s.wait = func(ctx context.Context, _ driver.Request, b *driver.Busy) error { return sleep(ctx, b.Left) }
	}},
	"Wait does not wait": {"waiting/ctx waiting/idle", func(s *hookedStore) {
		s.wait = func(ctx context.Context, _ driver.Request, _ *driver.Busy) error { return ctx.Err() }
	}},
	"Wait ignores its ctx": {"waiting/ctx", func(s *hookedStore) {
		s.wait = func(ctx context.Context, r driver.Request, b *driver.Busy) error {
			return s.fullStore.Wait(context.WithoutCancel(ctx), r, b)
		}
	}},
	"Wait returns nil when canceled": {"waiting/ctx-ended", func(s *hookedStore) {
		s.wait = func(ctx context.Context, r driver.Request, b *driver.Busy) error {
			if err := s.fullStore.Wait(ctx, r, b); ctx.Err() == nil {
				return err
			}
			return nil
		}
	}},
	"leaks waiters": {"waiting/leaves-nothing", func(s *hookedStore) {
		s.wait = func(ctx context.Context, r driver.Request, b *driver.Busy) error {
			err := s.fullStore.Wait(ctx, r, b)
			if ctx.Err() != nil {
				s.counter.Add(1)
			}
			return err
		}
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			rel, err := s.fullStore.Release(ctx, h)
			rel.Waiters += int(s.counter.Load())
			return rel, err
		}
	}},
	"counts itself among the waiters": {"waiting/counted", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			rel, err := s.fullStore.Release(ctx, h)
			rel.Waiters++
			return rel, err
		}
	}},

	"Try ignores cancellation": {"cancelling/ended", func(s *hookedStore) {
		s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
			return s.fullStore.Try(context.WithoutCancel(ctx), r)
		}
	}},
	"Try returns ErrUnavailable after it ran": {"cancelling/try-ended", func(s *hookedStore) {
		s.try = func(ctx context.Context, r driver.Request) (driver.Grant, error) {
			g, err := s.fullStore.Try(context.WithoutCancel(ctx), r)
			if ctx.Err() != nil {
				return driver.Grant{}, driver.ErrUnavailable
			}
			return g, err
		}
	}},
	"Release returns ErrUnavailable after it ran": {"cancelling/release-ended", func(s *hookedStore) {
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			rel, err := s.fullStore.Release(context.WithoutCancel(ctx), h)
			if ctx.Err() != nil {
				err = driver.ErrUnavailable
			}
			return rel, err
		}
	}},

	"Close does not interrupt Wait": {"closing/wait", func(s *hookedStore) {
		s.wait = func(ctx context.Context, r driver.Request, b *driver.Busy) error {
			err := s.fullStore.Wait(ctx, r, b)
			if errors.Is(err, driver.ErrClosed) {
				return sleep(ctx, time.Hour)
			}
			return err
		}
	}},
	"Close closes all clients": {"closing/others", func(s *hookedStore) {
		s.wait = func(ctx context.Context, r driver.Request, b *driver.Busy) error {
			err := s.fullStore.Wait(ctx, r, b)
			if s.counter.Load() > 0 {
				return driver.ErrClosed
			}
			return err
		}
		s.close = func(ctx context.Context) error {
			s.counter.Add(1)
			return s.fullStore.Close(ctx)
		}
	}},
	"Close does nothing": {"closing/calls", func(s *hookedStore) {
		s.close = func(context.Context) error { return nil }
	}},
	"Close releases holds": {"closing/holds", func(s *hookedStore) {
		var granted []driver.Hold
		s.alterGrant(func(_ driver.Request, g *driver.Grant) { granted = append(granted, g.Hold) })
		s.close = func(ctx context.Context) error {
			for _, h := range granted {
				_, _ = s.fullStore.Release(ctx, h)
			}
			return s.fullStore.Close(ctx)
		}
	}},

	"calls done twice": {"renewal/once", func(s *hookedStore) {
		s.renewBatch = func(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
			s.fullStore.Renew(ctx, hs, func(i int, v driver.Validity, err error) {
				done(i, v, err)
				done(i, v, err)
			})
		}
	}},
	"skips done for missing holds": {"renewal/mixed", func(s *hookedStore) {
		s.renewBatch = func(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
			s.fullStore.Renew(ctx, hs, func(i int, v driver.Validity, err error) {
				if err == nil {
					done(i, v, err)
				}
			})
		}
	}},
	"calls done after Renew returns": {"renewal/once", func(s *hookedStore) {
		s.renewBatch = func(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
			go func() {
				<-time.After(time.Millisecond)
				s.fullStore.Renew(ctx, hs, done)
			}()
		}
	}},
	"one bad entry fails the batch": {"renewal/mixed", func(s *hookedStore) {
		s.renewBatch = func(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
			var bad error
			for i, h := range hs {
				v, err := s.renewOne(ctx, h)
				bad = errors.Join(bad, err)
				done(i, v, bad)
			}
		}
	}},
	"refuses concurrent Renew calls": {"renewal/concurrent", func(s *hookedStore) {
		s.renew = func(ctx context.Context, h driver.Hold) (driver.Validity, error) {
			defer s.counter.Add(-1)
			if s.counter.Add(1) > 1 {
				return driver.Validity{}, driver.ErrRefused
			}
			<-time.After(time.Millisecond)
			return s.renewOne(ctx, h)
		}
	}},
	"calls done for an empty batch": {"renewal/none", func(s *hookedStore) {
		s.renewBatch = func(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
			s.fullStore.Renew(ctx, hs, done)
			if len(hs) == 0 {
				done(0, driver.Validity{}, driver.ErrGone)
			}
		}
	}},
	"calls done with a mutex held": {"renewal/unlocked", func(s *hookedStore) {
		lock := make(chan struct{}, 1)
		s.renewBatch = func(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
			lock <- struct{}{}
			defer func() { <-lock }()
			s.fullStore.Renew(ctx, hs, done)
		}
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			select {
			case lock <- struct{}{}:
				defer func() { <-lock }()
				return s.fullStore.Release(ctx, h)
			case <-ctx.Done():
				return driver.Released{}, driver.ErrUnavailable
			}
		}
	}},

	"accepts a late Try": {"retries/too-late", func(s *hookedStore) {
		s.alterRequest(func(r *driver.Request) { r.NotAfter = time.Time{} })
	}},
	"accepts a late duplicate Try": {"retries/too-late-after-release", func(s *hookedStore) {
		s.alterRequest(func(r *driver.Request) {
			if time.Since(r.NotAfter) < 900*time.Millisecond {
				r.NotAfter = time.Time{}
			}
		})
	}},
	"a second Release frees the next hold": {"retries/plain", func(s *hookedStore) {
		seen := map[string]bool{}
		s.release = func(ctx context.Context, h driver.Hold) (driver.Released, error) {
			if cur := s.holding(ctx, h.Name); seen[h.Owner] && cur.Owner != "" {
				_ = s.fullStore.Break(ctx, h.Name, cur.Owner, cur.Token, true)
			}
			seen[h.Owner] = true
			return s.fullStore.Release(ctx, h)
		}
	}},
}

// sleep stands in for a Wait that gets no notifications.
func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
