package wakeup

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
)

func waitValue(l *Line, name string, version int64) func(context.Context) error {
	return func(ctx context.Context) error {
		woken, stop := l.WatchValue(name, version)
		defer stop()
		return await(ctx, woken)
	}
}

func TestOnePollForAllValues(t *testing.T) {
	run(t, func(t *testing.T, l *Line, f *fakebackend.Backend) {
		for i := range 100 {
			fakebackend.Start(t, time.Minute, context.DeadlineExceeded, waitValue(l, fmt.Sprint(i), 1))
		}
		fakebackend.Start(t, 2*MaxPoll, nil, waitValue(l, "has changed", 0))
		if polls := f.Drain("poll values", 250*time.Millisecond); !slices.Equal(polls[1:], []int{101, 100}) {
			t.Errorf("the polls had the sizes %v", polls)
		}
		// The frequent polls for a new lock waiter do not include the values.
		fakebackend.Start(t, time.Minute, context.DeadlineExceeded, wait(l, request("0")))
		if polls := f.Drain("poll values", 2*MaxPoll); len(polls) > 2 {
			t.Errorf("the polls had the sizes %v", polls)
		}
		f.Drain("poll values", time.Minute)
		f.Want("poll values", time.Minute)
	})
}

func TestValueWaitersUseTheListener(t *testing.T) {
	run(t, func(t *testing.T, l *Line, f *fakebackend.Backend) {
		f.Notifies = true
		a := sqlstore.DigestOf("a")
		fakebackend.Start(t, 10*time.Second, context.DeadlineExceeded, waitValue(l, "a", 1))
		f.Listener().Released(a)   // the lock of that name
		f.Listener().Written(a, 1) // a rewrite
		f.Want("poll values", 11*time.Second, 1)
		if f.Listener() == nil {
			t.Error("the listener has not stayed for the next call")
		}

		fakebackend.Start(t, time.Minute, nil, waitValue(l, "a", 1))
		f.Want("poll values", time.Second, 1)
		f.Listener().Ended()
		if len(f.Drain("poll values", 2*MaxPoll)) == 0 {
			t.Error("nothing polls after the listener has failed")
		}
		f.Listener().Written(a, 2)
	})
}
