package mongostore

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

const noMajority = "the primary answers, but a majority of the members with data is missing or lags"

var errNoMajority = lockerr.Matching(fmt.Errorf("%w: %s; start the members that are down", holdfast.ErrNoQuorum, noMajority), driver.ErrUnavailable)

// A majorityCheck explains a read that times out. A primary that an arbiter keeps in office
// waits for a majority in silence, which would look like an outage.
type majorityCheck struct {
	asking, missing atomic.Bool
}

// watchMajority asks the primary while a read is overdue, because afterwards the call has no time
// left. The returned function takes the read's error.
func (b *backend) watchMajority(ctx context.Context) (explain func(error) error) {
	m := &b.majority
	timer := time.AfterFunc(b.client.Config.Timeout/2, func() {
		if !lockerr.IsPatient(ctx) && m.asking.CompareAndSwap(false, true) {
			defer m.asking.Store(false)
			h, err := b.hello(ctx)
			w := h.LastWrite
			m.missing.Store(err == nil && h.Writable && w.Own != w.Majority && h.LocalTime.Sub(w.MajorityDate) > 1200*time.Millisecond)
		}
	})
	return func(err error) error {
		if err == nil {
			m.missing.Store(false)
		}
		if !timer.Stop() && m.missing.Load() && errors.Is(err, driver.ErrUnavailable) {
			return errNoMajority
		}
		return err
	}
}
