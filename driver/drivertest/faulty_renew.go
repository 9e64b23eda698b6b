package drivertest

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A renewResult is the result of renewing the hold at index i.
type renewResult struct {
	i   int
	v   driver.Validity
	err error
}

// Renew implements [driver.Store]. Each hold gets its own fault, so one renewal
// can be delayed or lost while the others succeed. Holds without a fault are
// sent in one batch.
func (f *Faulty) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	sent := time.Now()
	n := f.nextSeq()
	replies := make(chan renewResult, len(hs))
	var faultless []int
	for i, h := range hs {
		fault := f.record(Call{N: n, Method: Renew, Name: h.Name, Owner: h.Owner, Hold: h})
		if fault.isNoop() {
			faultless = append(faultless, i)
			continue
		}
		f.renewBatch(ctx, hs, []int{i}, fault, replies)
	}
	if len(faultless) > 0 {
		f.renewBatch(ctx, hs, faultless, Fault{}, replies)
	}
	for range hs {
		res := <-replies
		if res.err == nil {
			res.v.Sent = sent
		}
		done(res.i, res.v, res.err)
	}
}

// renewBatch sends the holds at the given indices in one request.
func (f *Faulty) renewBatch(ctx context.Context, hs []driver.Hold, indices []int, fault Fault, replies chan<- renewResult) {
	batch := make([]driver.Hold, len(indices))
	for j, i := range indices {
		batch[j] = hs[i]
	}
	go func() {
		results, err := roundTrip(ctx, f, fault, func(ctx context.Context) ([]renewResult, error) {
			return renewAll(ctx, f.inner, batch), nil
		})
		for j, i := range indices {
			res := renewResult{i: i, err: err}
			if err == nil {
				res.v, res.err = results[j].v, results[j].err
			}
			replies <- res
		}
	}()
}

// errUnreported is the result for a hold that the store did not report on.
var errUnreported = errors.New("Renew returned without calling done")

// renewAll calls Renew once and returns the results in the order of hs.
func renewAll(ctx context.Context, s driver.Store, hs []driver.Hold) []renewResult {
	var mu sync.Mutex // guards results
	results := make([]renewResult, len(hs))
	for i := range results {
		results[i] = renewResult{i: i, err: errUnreported}
	}
	s.Renew(ctx, hs, func(i int, v driver.Validity, err error) {
		mu.Lock()
		defer mu.Unlock()
		results[i] = renewResult{i, v, err}
	})
	mu.Lock()
	defer mu.Unlock()
	return slices.Clone(results)
}
