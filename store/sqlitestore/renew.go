package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

// renewBatchSize is the number of holds renewed in one transaction. It amortizes the
// transaction's cost without blocking other writers for long.
const renewBatchSize = 512

// Renew implements driver.Store.
func (s *Store) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	sent := time.Now()
	// In the order of the table, each page is written once instead of once for each row.
	order := make([]int, len(hs))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int { return strings.Compare(hs[i].Name, hs[j].Name) })
	var batch []driver.Hold
	for indexes := range slices.Chunk(order, renewBatchSize) {
		batch = batch[:0]
		for _, i := range indexes {
			batch = append(batch, hs[i])
		}
		for i, r := range s.renew(ctx, batch) {
			if errors.Is(r.err, driver.ErrGone) {
				// An error of the neighbor must not hide the loss of a hold in this directory.
				if other, _ := s.neighbors.storeOf(ctx, s.dir, batch[i].Name, batch[i].Owner); other != nil {
					r = other.renew(ctx, batch[i:i+1])[0]
				}
			}
			done(indexes[i], driver.Validity{Sent: sent, TTL: r.ttl}, r.err)
		}
	}
}

// renewResult is the outcome of renewing one hold.
type renewResult struct {
	ttl      time.Duration
	detached bool
	err      error
}

func (s *Store) renew(ctx context.Context, hs []driver.Hold) []renewResult {
	results := make([]renewResult, len(hs))
	odb, err := s.currentDB(ctx)
	if err == nil {
		odb.notifier.Start() // watch for revocations from now on
		err = odb.renew(ctx, hs, results)
	}
	if odb != nil && errors.Is(err, database.ErrReplaced) {
		s.discardDB(ctx, odb)
		err = fmt.Errorf("%w: %s: %w", driver.ErrGone, s.dir.DatabasePath(), err)
	}
	if err != nil {
		for i := range results {
			results[i] = renewResult{err: err}
		}
	}
	return results
}

func (odb *openDB) renew(ctx context.Context, hs []driver.Hold, results []renewResult) error {
	err := odb.db.WriteAs(ctx, database.Urgent, func(q *database.Queries) error {
		for i, h := range hs {
			var err error
			if results[i], err = odb.renewOne(q, h); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil && slices.ContainsFunc(results, func(r renewResult) bool { return r.detached }) {
		err = odb.db.Flush()
	}
	return err
}

// renewOne renews h. It returns database failures as its error, and ErrGone or
// ErrRevoked in the result.
func (odb *openDB) renewOne(q *database.Queries, h driver.Hold) (renewResult, error) {
	if h.Kind == driver.Read || h.Kind == driver.Write || h.Kind == driver.Permit {
		return odb.renewShare(q, h)
	}
	now := odb.clock.Now()
	expires := addSaturating(now, h.TTL)
	renewed, err := q.ExecCount("renew_hold", h.Name, h.Owner, odb.clock.Boot, now, expires, int64(h.TTL))
	if err != nil {
		return renewResult{}, err
	}
	if renewed > 0 {
		return renewResult{ttl: time.Duration(expires - now)}, nil
	}
	n, err := lookup(q, h.Name)
	if err != nil {
		return renewResult{}, err
	}
	switch {
	case n.hold.owner != h.Owner, odb.remaining(h.Name, n.hold) <= 0:
	case n.hold.state == revoked:
		return renewResult{err: driver.ErrRevoked}, nil
	case n.hold.isDetached():
		return odb.renewDetached(q, n, h)
	case n.hold.state == held && n.hold.boot == odb.clock.Boot: // it already lasts longer
		return renewResult{ttl: time.Duration(n.hold.expires - now)}, nil
	}
	return renewResult{err: driver.ErrGone}, nil
}

// PatientRenewals implements driver.Store. A second renewal would wait for the first.
func (s *Store) PatientRenewals() int { return 0 }
