package contestants

import (
	"context"
	"time"

	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"
)

type rueidisLocker struct{ rueidislock.Locker }

func openRueidislock(_ context.Context, s Settings) (Locker, error) {
	l, err := rueidislock.NewLocker(rueidislock.LockerOption{
		ClientOption:   rueidis.ClientOption{InitAddress: Hosts(s.URL)},
		KeyMajority:    1,
		NoLoopTracking: true,
		KeyValidity:    s.TTL,
		ExtendInterval: s.TTL / 3,
		TryNextAfter:   time.Second, // with the default of 20 ms, one slow reply makes it wait forever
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
