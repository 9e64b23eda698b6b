package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// renewBatchSize is the number of holds renewed in one transaction. It amortizes the
// transaction's cost without blocking other writers for long.
const renewBatchSize = 128

// Renew implements driver.Store.
func (s *Store) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	sent := time.Now()
	for from := 0; from < len(hs); from += renewBatchSize {
		chunk := hs[from:min(from+renewBatchSize, len(hs))]
		for i, r := range s.renew(ctx, chunk) {
			done(from+i, driver.Validity{Sent: sent, TTL: r.ttl}, r.err)
		}
	}
}

// renewResult is the outcome of renewing one hold.
type renewResult struct {
	ttl time.Duration
	err error
}

func (s *Store) renew(ctx context.Context, hs []driver.Hold) []renewResult {
	results := make([]renewResult, len(hs))
	sess, err := s.session(ctx)
	if err == nil {
		sess.notifier.start() // watch for revocations from now on
		err = sess.renew(ctx, hs, results)
	}
	if errors.Is(err, errReplaced) {
		s.discardSession(ctx, sess)
		err = fmt.Errorf("%w: %s: %w", driver.ErrGone, sess.db.path, err)
	}
	if err != nil {
		for i := range results {
			results[i] = renewResult{err: err}
		}
	}
	return results
}

func (sess *session) renew(ctx context.Context, hs []driver.Hold, results []renewResult) error {
	return sess.db.write(ctx, func(q *queries) error {
		for i, h := range hs {
			var err error
			if results[i], err = sess.renewOne(q, h); err != nil {
				return err
			}
		}
		return nil
	})
}

// renewOne renews h. It returns database failures as its error, and ErrGone or
// ErrRevoked in the result.
func (sess *session) renewOne(q *queries, h driver.Hold) (renewResult, error) {
	now := sess.clock.now()
	var expires int64
	ok, err := q.row("renew_hold", []any{h.Name, h.Owner, sess.clock.boot, now, addSaturating(now, h.TTL), int64(h.TTL)}, &expires)
	if err != nil {
		return renewResult{}, err
	}
	if ok {
		return renewResult{ttl: time.Duration(expires - now)}, nil
	}
	n, err := q.lookup(h.Name)
	if err != nil {
		return renewResult{}, err
	}
	if n.hold.owner == h.Owner && n.hold.state == revoked && sess.remaining(h.Name, n.hold) > 0 {
		return renewResult{err: driver.ErrRevoked}, nil
	}
	return renewResult{err: driver.ErrGone}, nil
}
