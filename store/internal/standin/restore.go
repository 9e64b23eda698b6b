package standin

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

const (
	// A restore has up to maxBatches of batchSize holds in flight. The first stand-ins need not wait for the last renewal.
	batchSize, maxBatches = 500, 3
	// A restore that has lasted for prolongAfter prolongs the pause when that has only prolongLead left.
	prolongAfter, prolongLead = 250 * time.Millisecond, 1250 * time.Millisecond
)

// A restore brings holds into a new life of their server.
type restore struct {
	keeper   *Keeper
	server   Server
	status   Status
	patience time.Duration
	replied  func() // called after each step
}

func (r *restore) run(ctx context.Context, holds []*hold) error {
	if len(holds) == 0 {
		return nil
	}
	var prolonging sync.WaitGroup
	defer prolonging.Wait()
	working, done := context.WithCancel(ctx)
	defer done()
	name := holds[0].name // restoreBatch clears the element if that hold has been released.
	prolonging.Go(func() { r.prolong(ctx, working, name) })

	batches, failed := errgroup.WithContext(ctx)
	batches.SetLimit(maxBatches)
	for batch := range slices.Chunk(holds, batchSize) {
		batches.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, 8*r.patience)
			defer cancel()
			if failed.Err() != nil {
				return failed.Err()
			}
			return r.restoreBatch(ctx, batch)
		})
	}
	return batches.Wait()
}

// prolong keeps the server paused until working ends, or the pause has reached its limit. A client with
// thousands of holds on a slow link needs more than the usual pause, and its last locks would look free.
func (r *restore) prolong(ctx, working context.Context, name string) {
	for opens := r.status.Opens; ; {
		backoff.Sleep(working, max(time.Until(opens)-prolongLead, prolongAfter))
		if working.Err() != nil || time.Now().After(opens) {
			return
		}
		limited, cancel := context.WithDeadline(ctx, opens)
		if status, err := r.server.Prolong(limited, name); err == nil {
			opens = status.Opens
		}
		cancel()
	}
}

// restoreBatch renews holds, and places the stand-ins of those that are gone. A hold that has survived
// needs the renewal too: a replica may have its grant but not its latest renewal, so it would expire
// before its holder's deadline.
func (r *restore) restoreBatch(ctx context.Context, holds []*hold) (failure error) {
	k := r.keeper
	k.mu.Lock()
	// An attempt beside this one may have been faster.
	holds = slices.DeleteFunc(holds, func(h *hold) bool { return h.group == nil || h.group.life.ID == r.status.ID })
	renewals, errs := make([]driver.Hold, len(holds)), make([]error, len(holds))
	for i, h := range holds {
		h.restoring = true
		renewals[i] = driver.Hold{Name: h.name, Kind: h.kind, Owner: h.owner, Token: h.token, TTL: max(time.Until(h.until), 0)}
	}
	k.mu.Unlock()
	if len(holds) == 0 {
		return nil
	}
	r.server.Renew(ctx, renewals, func(i int, _ driver.Validity, err error) { errs[i] = err })
	r.replied()

	finish := func(h *hold, err error) {
		k.mu.Lock()
		defer k.mu.Unlock()
		if h.restoring = false; err != nil && !errors.Is(err, driver.ErrRevoked) {
			failure = err
		} else if h.group != nil {
			delete(k.missing, h)
			k.moveLocked(h, place{r.server, r.status.Life})
		}
	}
	var lost []*hold
	var standIns []StandIn
	var requests []request
	for i, h := range holds {
		if !errors.Is(errs[i], driver.ErrGone) {
			finish(h, errs[i])
			continue
		}
		attempt := request{time.Now().Add(2 * r.patience), make(chan struct{})}
		if s, ok := k.beginStandIn(h, attempt); ok {
			lost, standIns, requests = append(lost, h), append(standIns, s), append(requests, attempt)
			defer k.config.OnLost(renewals[i], errs[i]) // The stand-in comes first, so that Unlock rarely has to wait for it.
		}
	}
	if len(lost) > 0 {
		r.server.Place(ctx, r.status.Life, standIns, func(i int, err error) {
			if !errors.Is(err, driver.ErrUnknown) {
				close(requests[i].answered)
			}
			finish(lost[i], err)
		})
		r.replied()
	}
	return failure
}

// beginStandIn records a request for the stand-in of h, and returns it. It returns false if h needs none.
func (k *Keeper) beginStandIn(h *hold, r request) (StandIn, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	ttl := time.Until(h.until)
	if h.group == nil || ttl <= 0 {
		return StandIn{}, false
	}
	if h.standIn == nil {
		h.standIn = &standIn{owner: ownerid.New(ownerid.Client(h.owner))}
	}
	pending := slices.DeleteFunc(h.standIn.requests, func(r request) bool { return time.Now().After(r.notAfter) })
	h.standIn.requests = append(pending, r)
	return StandIn{
		Lost: h.owner,
		Name: h.name, Kind: h.kind, Owner: h.standIn.owner, TTL: ttl, NotAfter: r.notAfter,
		Floor: h.token, Permits: int(h.permits), Capacity: int(h.capacity),
	}, true
}
