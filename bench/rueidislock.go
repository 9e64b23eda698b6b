package main

import (
	"context"
	"time"

	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"
)

// With the default TryNextAfter of 20 ms, one slow reply makes rueidislock wait
// forever. Its own tests use one second.
func rueidislockContestants() []contestant {
	return []contestant{{
		name: "rueidislock", workloads: "W1 W2 W4 W5 W6",
		description: "github.com/redis/rueidis/rueidislock as its README sets it up for one server (KeyMajority 1, NoLoopTracking), with TryNextAfter 1 s",
		open:        openRueidislock,
	}}
}

type rueidisLocker struct{ rueidislock.Locker }

func openRueidislock(_ context.Context, s settings) (locker, error) {
	l, err := rueidislock.NewLocker(rueidislock.LockerOption{
		ClientOption:   rueidis.ClientOption{InitAddress: []string{s.Addr}},
		KeyMajority:    1,
		NoLoopTracking: true,
		KeyValidity:    s.TTL,
		ExtendInterval: s.TTL / 3,
		TryNextAfter:   time.Second,
	})
	if err != nil {
		return nil, err
	}
	return rueidisLocker{l}, nil
}

func (r rueidisLocker) Lock(ctx context.Context, name string) (func() error, error) {
	held, cancel, err := r.WithContext(ctx, name)
	if err != nil {
		return nil, err
	}
	return func() error {
		err := held.Err()
		cancel()
		return err
	}, nil
}

func (r rueidisLocker) Close() error {
	r.Locker.Close()
	return nil
}
