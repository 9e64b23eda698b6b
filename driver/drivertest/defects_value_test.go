package drivertest_test

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// valueDefects are defects of values and transfers.
var valueDefects = map[string]defect{
	"cuts long values": {"values/stored", func(s *hookedStore) {
		s.alterPut(func(p *driver.Put) { p.Data = p.Data[:min(len(p.Data), 1024)] })
	}},
	"Put always writes": {"values/condition values/race values/age", func(s *hookedStore) {
		s.alterPut(func(p *driver.Put) { p.IfAtMost = math.MaxInt64 })
	}},
	"compares versions as floats": {"values/condition", func(s *hookedStore) {
		s.alterPut(func(p *driver.Put) {
			if v, _ := s.Get(context.Background(), p.Name); float64(v.Version) == float64(p.IfAtMost) {
				p.IfAtMost = v.Version
			}
		})
	}},
	"folds the names of values": {"values/list", func(s *hookedStore) {
		s.alterPut(func(p *driver.Put) { p.Name = strings.ToLower(p.Name) })
	}},
	"Put frees the lock": {"values/holds", func(s *hookedStore) {
		s.alterPut(func(p *driver.Put) {
			_, _ = s.Release(context.Background(), driver.Hold{Name: p.Name, Owner: s.holding(context.Background(), p.Name).Owner})
		})
	}},
	"Now is in the wrong zone": {"values/clock", func(s *hookedStore) {
		s.now = func() time.Time { return time.Now().Add(time.Hour) }
	}},
	"Now is read only once": {"values/clock", func(s *hookedStore) { s.now = sync.OnceValue(time.Now) }},
	"WaitValue misses changes": {"values/wait values/wait-ends", func(s *hookedStore) {
		s.waitValue = func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		}
	}},
	"WaitValue never blocks": {"values/wait values/wait-ends", func(s *hookedStore) {
		s.waitValue = func(context.Context) error { return nil }
	}},
	"Transfer releases and acquires": {"transfers/owner transfers/queue", func(s *hookedStore) {
		s.transfer = func(ctx context.Context, t driver.Transfer) (driver.Grant, error) {
			_, _ = s.Release(ctx, t.From)
			return s.Try(ctx, driver.Request{Name: t.From.Name, Kind: driver.Mutex, Owner: t.To, TTL: t.TTL})
		}
	}},
	"Transfer takes any owner's hold": {"transfers/race transfers/duplicates", func(s *hookedStore) {
		s.alterTransfer(func(t *driver.Transfer) { t.From.Owner = s.holding(context.Background(), t.From.Name).Owner })
	}},
	"Transfer never detaches": {"transfers/detached", func(s *hookedStore) {
		s.alterTransfer(func(t *driver.Transfer) { t.Detached = false })
	}},
	"Transfer doubles the TTL": {"transfers/expiry", func(s *hookedStore) {
		s.alterTransfer(func(t *driver.Transfer) { t.TTL *= 2 })
	}},
	"Transfer hides a revocation": {"transfers/break", func(s *hookedStore) {
		s.transfer = func(ctx context.Context, t driver.Transfer) (driver.Grant, error) {
			g, err := s.fullStore.Transfer(ctx, t)
			if errors.Is(err, driver.ErrRevoked) {
				err = nil
			}
			return g, err
		}
	}},
	"Set replaces a closed latch": {"latches/counts", func(s *hookedStore) {
		s.alterUpdate = func(u *driver.LatchUpdate) {
			if u.Op == driver.SetLatch {
				_, _ = s.UpdateLatch(context.Background(), driver.LatchUpdate{Name: u.Name, Op: driver.ClearLatch, ID: -u.ID, NotAfter: u.NotAfter})
			}
		}
	}},
	"a resent update counts again": {"latches/duplicates", func(s *hookedStore) {
		s.alterUpdate = func(u *driver.LatchUpdate) { u.ID = s.counter.Add(1) }
	}},
	"a latch ignores NotAfter": {"latches/too-late", func(s *hookedStore) {
		s.alterUpdate = func(u *driver.LatchUpdate) { u.NotAfter = time.Now() }
	}},
	"WaitLatch misses changes": {"latches/wait latches/wait-ends", func(s *hookedStore) {
		s.waitValue = func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		}
	}},
	"lists the latches backward": {"latches/list", func(s *hookedStore) { s.alterLatches = slices.Reverse }},
}

func (s *hookedStore) alterPut(alter func(p *driver.Put)) {
	s.put = func(ctx context.Context, p driver.Put) (driver.Value, error) {
		alter(&p)
		return s.fullStore.Put(ctx, p)
	}
}

func (s *hookedStore) alterTransfer(alter func(t *driver.Transfer)) {
	s.transfer = func(ctx context.Context, t driver.Transfer) (driver.Grant, error) {
		alter(&t)
		return s.fullStore.Transfer(ctx, t)
	}
}
