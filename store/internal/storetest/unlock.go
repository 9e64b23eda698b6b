package storetest

import (
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// UnlockLimit is how long Lease.Unlock waits for the store. No option changes it.
const UnlockLimit = 3 * time.Second

// Unlock unlocks l, and waits for the store's reply even if that takes longer than
// Lease.Unlock allows. It returns any error that comes before that limit.
func Unlock(l *holdfast.Lease) (err error) {
	repeated := false
	testutil.Poll(func() bool {
		start := time.Now()
		if err = l.Unlock(); repeated && errors.Is(err, holdfast.ErrUnknown) {
			err = nil // The first request has run, and another owner may have followed.
		}
		repeated = true
		return !errors.Is(err, holdfast.ErrUnavailable) || time.Since(start) < UnlockLimit
	})
	return err
}
