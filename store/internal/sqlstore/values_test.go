package sqlstore

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

func (f *fake) GetValues(ctx context.Context, names []string) ([]driver.Value, error) {
	f.record("get", len(names))
	if names[0] == "silent" {
		<-ctx.Done()
		return nil, driver.ErrUnknown
	}
	time.Sleep(latency)
	return nil, nil
}

// PollValues finds version 1 for every name.
func (f *fake) PollValues(_ context.Context, names []string) (map[string]int64, error) {
	f.record("poll values", len(names))
	versions := make(map[string]int64)
	for _, name := range names {
		versions[name] = 1
	}
	return versions, nil
}

func waitValue(s *Store, name string, version int64) func(context.Context) error {
	return func(ctx context.Context) error { return s.WaitValue(ctx, name, version) }
}

func TestGetsShareAStatement(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		for _, name := range []string{"first", "b", "a", "b"} {
			start(t, time.Second, nil, func(ctx context.Context) error {
				_, err := s.Get(ctx, name)
				return err
			})
		}
		f.want("get", time.Second, 1, 2)
	})
}

func TestOnePollForAllValues(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		for i := range 100 {
			start(t, time.Minute, context.DeadlineExceeded, waitValue(s, fmt.Sprint(i), 1))
		}
		start(t, 2*maxPoll, nil, waitValue(s, "has changed", 0))
		f.want("poll values", 250*time.Millisecond, 101, 100)
		// The frequent polls for a new lock waiter do not include the values.
		start(t, time.Minute, context.DeadlineExceeded, wait(s, "0", 1))
		if polls := f.drain("poll values", 2*maxPoll); len(polls) > 2 {
			t.Errorf("the polls had the sizes %v", polls)
		}
		f.drain("poll values", time.Minute)
		f.want("poll values", time.Minute)
	})
}

func TestValueWaitersUseTheListener(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		f.notifications = make(chan string)
		start(t, 10*time.Second, context.DeadlineExceeded, waitValue(s, "a", 1))
		f.notifications <- "a"   // the lock of that name
		f.notifications <- "a:1" // a rewrite
		f.want("poll values", 11*time.Second, 1)
		f.want("unlisten", 0) // It stays for the next call.

		start(t, time.Minute, nil, waitValue(s, "a", 1))
		f.want("poll values", time.Second, 1)
		f.notifications <- ""
		if len(f.drain("poll values", 2*maxPoll)) == 0 {
			t.Error("nothing polls after the listener has failed")
		}
		f.notifications <- "a:2"
		f.want("unlisten", 5*time.Second, 1, 1)
	})
}
