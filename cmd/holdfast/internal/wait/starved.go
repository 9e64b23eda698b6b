package wait

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/machine"
)

// errStarved marks a failure that this machine's load may have caused.
var errStarved = errors.New("this machine is overloaded")

const (
	// lagInterval is long, because the timers of many starting runs add to the load.
	lagInterval = 500 * time.Millisecond
	minLag      = time.Second
)

// MarkStarved calls request. If CPU time was scarce meanwhile, a timeout says nothing about
// the store, so it marks an outage as one that [Waiter.Retry] treats like a busy store.
func MarkStarved(request func() error) error {
	start, done, result := time.Now(), make(chan struct{}), make(chan time.Duration)
	go func() { result <- measureLag(start, done) }()
	err := request()
	close(done)
	if <-result >= max(minLag, time.Since(start)/3) && loadMayExplain(err) {
		return lockerr.Matching(err, errStarved)
	}
	return err
}

// loadMayExplain excludes a store that asks for retries for its own reasons. It has replied, and
// the time has gone into the library's pauses.
func loadMayExplain(err error) bool {
	_, timeout := errors.AsType[*lockerr.NoReplyError](err)
	return IsOutage(err) && (!errors.Is(err, driver.ErrTemporary) || timeout || isBusy(err) || errors.Is(err, lockerr.ErrOutpaced))
}

// measureLag returns for how long this process was late or the machine was overloaded,
// until done is closed. A client mostly sleeps, so it can be on time while a server on
// the same machine gets almost no CPU time.
func measureLag(start time.Time, done <-chan struct{}) (lag time.Duration) {
	for last := start; ; last = time.Now() {
		select {
		case <-done:
			return lag + max(time.Since(last)-lagInterval, 0)
		case <-time.After(lagInterval):
		}
		if !machine.IsOverloaded(machine.Root) {
			last = last.Add(lagInterval)
		}
		lag += time.Since(last)
	}
}

// retryDelay returns the pause after a number of failures, the last of which was err.
// Starved runs pause for seconds, because their retries would keep the machine overloaded.
func retryDelay(err error, failures int) time.Duration {
	if errors.Is(err, errStarved) {
		return 10 * backoff.Delay(failures+3)
	}
	return lockerr.RetryDelay(err, failures)
}

// A Brake ends a wait whose request times out on an overloaded machine, so that the run can
// pause. Unlike MarkStarved it has no timer, because many runs may be waiting.
type Brake struct {
	cancel atomic.Pointer[context.CancelCauseFunc]
}

// Observe must be called with each event of the client.
func (b *Brake) Observe(e holdfast.Event) {
	if cancel := b.cancel.Load(); cancel != nil && e.Kind == holdfast.AcquireFailed && isTimeoutUnderLoad(e.Err) {
		(*cancel)(lockerr.Matching(e.Err, errStarved))
	}
}

// Wait calls wait with a context that the brake can cancel. [Waiter.Retry] then pauses.
func (b *Brake) Wait(parent context.Context, wait func(context.Context) ([]*holdfast.Lease, error)) ([]*holdfast.Lease, error) {
	ctx, cancel := context.WithCancelCause(parent)
	defer cancel(nil)
	b.cancel.Store(&cancel)
	leases, err := wait(ctx)
	switch {
	case errors.Is(err, lockerr.ErrMayCount): // It must reach the user.
	case errors.Is(err, context.Canceled) && errors.Is(context.Cause(ctx), errStarved):
		return nil, context.Cause(ctx)
	case IsOutage(err) && isTimeoutUnderLoad(err):
		return nil, lockerr.Matching(err, errStarved)
	}
	return leases, err
}

func isTimeoutUnderLoad(err error) bool {
	_, timeout := errors.AsType[*lockerr.NoReplyError](err)
	return timeout && machine.IsOverloaded(machine.Root)
}
