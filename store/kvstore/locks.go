package kvstore

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// Try implements driver.Store.
func (s *Store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	sent := time.Now()
	if err := storeutil.CheckRequest(&s.profile, r); err != nil {
		return driver.Grant{}, err
	}
	// A call that is kept from writing stops early enough to end with a definite result.
	patience, giveUp := sent.Add(timeLeft(ctx)*2/5), sent.Add(timeLeft(ctx)*2/3)
	op := operation[state.Grant]{
		apply: func(tx *state.Tx, h history) (state.Grant, error) {
			late := len(h.writes) > 1 && tx.Now.Local.After(giveUp)
			g, err := tx.Try(state.Request{
				Request: r, Turn: s.turn(), Age: s.waitedFor(r.Owner), ReadOnly: late, Waited: !tx.Now.Local.Before(patience),
				Starving: h.starving,
			})
			if d, ok := errors.AsType[*state.Deferred](err); ok && late && r.Queue && d.Busy == nil && tx.Serial > h.since {
				d.Busy = &driver.Busy{Kind: r.Kind, Reserved: true} // Faster clients are using the lock, which is no failure to a waiter.
			}
			return g, err
		},
		yields: func(g state.Grant) bool { return !g.Queued },
		waits:  r.Queue,
	}
	if r.Queue {
		op.owner = r.Owner
	}
	for {
		g, err := update(ctx, s, Locks, r.Name, op)
		deferred, ok := errors.AsType[*state.Deferred](err)
		switch {
		case err == nil:
			return grant(driver.Hold{Name: r.Name, TTL: r.TTL, NotAfter: r.NotAfter}, g, sent), nil
		case !ok:
			return driver.Grant{}, err
		case deferred.Pause > 0:
			_ = s.tasks.Sleep(ctx, min(deferred.Pause+rand.N(deferred.Pause)/4, time.Until(patience))) // update reports an interruption
		case deferred.Busy != nil:
			return driver.Grant{}, deferred.Busy
		default:
			err := storeutil.Temporary("%v; try again, or use a store that takes more writes", deferred)
			return driver.Grant{}, lockerr.Matching(err, lockerr.ErrOutpaced)
		}
	}
}

func grant(h driver.Hold, g state.Grant, sent time.Time) driver.Grant {
	h.Kind, h.Owner, h.Token = g.Kind, g.Owner, g.Token
	return driver.Grant{Hold: h, First: g.Token, Last: g.Token, Validity: driver.Validity{Sent: sent, TTL: g.Valid}}
}

// Renew implements driver.Store. Each name needs a request of its own.
func (s *Store) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	sent := time.Now()
	var group errgroup.Group
	group.SetLimit(maxSlowRenewals)
	slots := make(chan struct{}, maxRequests)
	for i, h := range hs {
		slots <- struct{}{}
		group.Go(func() error {
			leave := sync.OnceFunc(func() { <-slots })
			defer leave()
			if lockerr.IsPatient(ctx) { // On a slow server, the other names cannot wait for this one.
				defer time.AfterFunc(maxRenewalDelay, leave).Stop()
			}
			g, err := update(ctx, s, Locks, h.Name, operation[state.Grant]{
				apply:   func(tx *state.Tx, _ history) (state.Grant, error) { return tx.Renew(h.Owner, h.TTL) },
				renewal: h.TTL,
			})
			done(i, driver.Validity{Sent: sent, TTL: g.Valid}, err)
			return nil
		})
	}
	_ = group.Wait()
}

// Pace implements driver.Pacer. The store's own slots limit its requests, so the engine's limit
// matters only once timeouts have lowered it. Until then it leaves room for attempts that pause.
func (s *Store) Pace(set func(attempts int)) { set(8 * maxRequests) }

// PatientRenewals implements driver.Store.
func (s *Store) PatientRenewals() int { return storeutil.PatientRenewals }

// Release implements driver.Store.
func (s *Store) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	apply := func(tx *state.Tx, past history) (driver.Released, error) {
		r := driver.Released{Token: tx.Token, Waiters: -1}
		// Without a token, the earlier write may have removed only a ticket.
		r.Freed = tx.Release(h.Owner, h.Rest) || h.Token != 0 && past.applied(tx)
		if !r.Freed && h.Token != 0 {
			return r, past.check(tx)
		}
		if len(tx.Tickets) == 0 {
			r.Unqueued = -1 // a client that writes without a break keeps slower ones from taking a ticket
		}
		return r, nil
	}
	return update(ctx, s, Locks, h.Name, operation[driver.Released]{apply: apply, owner: h.Owner})
}

// Transfer implements driver.Transferer.
func (s *Store) Transfer(ctx context.Context, t driver.Transfer) (driver.Grant, error) {
	sent := time.Now()
	g, err := update(ctx, s, Locks, t.From.Name, operation[state.Grant]{
		apply: func(tx *state.Tx, _ history) (state.Grant, error) { return tx.Transfer(t) },
	})
	if err != nil {
		return driver.Grant{}, err
	}
	return grant(driver.Hold{Name: t.From.Name, TTL: t.TTL}, g, sent), nil
}

// Downgrade implements driver.Downgrader.
func (s *Store) Downgrade(ctx context.Context, h driver.Hold) error {
	return s.change(ctx, h.Name, func(tx *state.Tx) error { return tx.Downgrade(h.Owner) })
}

// Break implements driver.Store. The holder finds out at its next renewal.
func (s *Store) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	return s.change(ctx, name, func(tx *state.Tx) error { return tx.Break(owner, token, now) })
}

// change applies f to a lock once.
func (s *Store) change(ctx context.Context, name string, f func(*state.Tx) error) error {
	_, err := update(ctx, s, Locks, name, operation[any]{apply: func(tx *state.Tx, past history) (any, error) {
		if past.applied(tx) {
			return nil, nil
		}
		if err := f(tx); err != nil {
			return nil, cmp.Or(past.check(tx), err)
		}
		return nil, nil
	}})
	return err
}
