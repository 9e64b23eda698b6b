package wakeup

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/erasure"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
)

// newPoller returns a poller that is closed at the end of the test.
func newPoller(t *testing.T, b sqlstore.Backend) *Poller {
	tasks := task.NewGroup()
	t.Cleanup(func() {
		tasks.Stop()
		tasks.Wait()
	})
	sender, scarcity := send.New(b, tasks)
	return NewPoller(b, tasks, sender, scarcity, erasure.NewGuard(b, tasks, sender))
}

func run(t *testing.T, test func(*testing.T, *Poller, *fakebackend.Backend)) {
	synctest.Test(t, func(t *testing.T) {
		f := fakebackend.New(t)
		test(t, newPoller(t, f), f)
	})
}

func heldFor(left time.Duration, token int64) *driver.Busy {
	return &driver.Busy{Left: left, Seen: line.Observation{Token: token, State: sqlstore.Held, At: time.Now()}}
}

func watchHeld(p *Poller) (stop func()) { return p.watch("k", heldFor(time.Hour, 1), func() {}) }

func wait(p *Poller, name string, token int64) func(context.Context) error {
	return func(ctx context.Context) error {
		woken := make(chan struct{}, 1)
		defer p.watch(name, heldFor(time.Second, token), func() { signal(woken) })()
		return await(ctx, woken)
	}
}

func await(ctx context.Context, woken <-chan struct{}) error {
	select {
	case <-woken:
	case <-ctx.Done():
	}
	return ctx.Err()
}

func TestOnePollForAllNames(t *testing.T) {
	run(t, func(t *testing.T, p *Poller, f *fakebackend.Backend) {
		for i := range 1000 {
			fakebackend.Start(t, time.Minute, context.DeadlineExceeded, wait(p, fmt.Sprint(i), 1))
		}
		fakebackend.Start(t, line.MaxPoll, nil, wait(p, "has a new holder", 0))
		f.Drain("poll", time.Second)
		f.Want("poll", 450*time.Millisecond, 1000, 1000, 1000)
		f.Drain("poll", time.Minute)
		f.Want("poll", time.Minute)
	})
}
