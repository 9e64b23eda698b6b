package wakeup

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
)

func waitValue(p *Poller, name string, version int64) func(context.Context) error {
	return func(ctx context.Context) error {
		woken, stop := p.WatchValue(name, version)
		defer stop()
		return await(ctx, woken)
	}
}

func TestOnePollForAllValues(t *testing.T) {
	run(t, func(t *testing.T, p *Poller, f *fakebackend.Backend) {
		for i := range 100 {
			fakebackend.Start(t, time.Minute, context.DeadlineExceeded, waitValue(p, fmt.Sprint(i), 1))
		}
		fakebackend.Start(t, 2*line.MaxPoll, nil, waitValue(p, "has changed", 0))
		f.Want("poll values", 250*time.Millisecond, 101, 100)
		// The frequent polls for a new lock waiter do not include the values.
		fakebackend.Start(t, time.Minute, context.DeadlineExceeded, wait(p, "0", 1))
		if polls := f.Drain("poll values", 2*line.MaxPoll); len(polls) > 2 {
			t.Errorf("the polls had the sizes %v", polls)
		}
		f.Drain("poll values", time.Minute)
		f.Want("poll values", time.Minute)
	})
}

func TestValueWaitersUseTheListener(t *testing.T) {
	run(t, func(t *testing.T, p *Poller, f *fakebackend.Backend) {
		f.Notifications = make(chan string)
		fakebackend.Start(t, 10*time.Second, context.DeadlineExceeded, waitValue(p, "a", 1))
		f.Notifications <- "a"   // the lock of that name
		f.Notifications <- "a:1" // a rewrite
		f.Want("poll values", 11*time.Second, 1)
		f.Want("unlisten", 0) // It stays for the next call.

		fakebackend.Start(t, time.Minute, nil, waitValue(p, "a", 1))
		f.Want("poll values", time.Second, 1)
		f.Notifications <- ""
		if len(f.Drain("poll values", 2*line.MaxPoll)) == 0 {
			t.Error("nothing polls after the listener has failed")
		}
		f.Notifications <- "a:2"
		f.Want("unlisten", 5*time.Second, 1, 1)
	})
}
