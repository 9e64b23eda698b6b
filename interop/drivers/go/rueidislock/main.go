// Command rueidislock is the interop driver for rueidislock. It uses KeyMajority 1,
// the only setting that can share locks with Holdfast.
package main

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"

	"github.com/holdfast-go/holdfast/interop/drivers/go/serve"
)

func main() {
	serve.Run(serve.Library{
		Name: "rueidislock", Module: "github.com/redis/rueidis",
		Open: func(name string) serve.Lock { return &lock{name: name} },
	})
}

type lock struct {
	name    string
	held    context.Context
	release context.CancelFunc
}

func (l *lock) Try(ttl time.Duration) (bool, int64, error) {
	locker, err := lockers.get(ttl)
	if err != nil {
		return false, 0, err
	}
	l.held, l.release, err = locker.TryWithContext(context.Background(), l.name)
	if errors.Is(err, rueidislock.ErrNotLocked) {
		return false, 0, nil
	}
	return err == nil, 0, err
}

// retryInterval limits one wait, because rueidislock occasionally misses a wake-up
// under contention. A notified waiter wakes much sooner.
const retryInterval = 10 * time.Second

func (l *lock) Acquire(ttl, wait time.Duration) (bool, int64, error) {
	locker, err := lockers.get(ttl)
	if err != nil {
		return false, 0, err
	}
	for began := time.Now(); ; {
		timeout := retryInterval
		if wait >= 0 {
			timeout = min(timeout, wait-time.Since(began))
		}
		ctx, cancel := context.WithCancel(context.Background()) // canceling also releases the lock
		timer := time.AfterFunc(timeout, cancel)
		held, release, err := locker.WithContext(ctx, l.name)
		timer.Stop()
		if err == nil {
			l.held, l.release = held, func() { release(); cancel() }
			return true, 0, nil
		}
		timedOut := ctx.Err() != nil
		cancel()
		if !timedOut {
			return false, 0, err
		}
		if wait >= 0 && time.Since(began) >= wait {
			return false, 0, nil
		}
	}
}

func (l *lock) Unlock() error {
	lost := l.held.Err()
	l.release()
	return lost
}

// pool caches one Locker per TTL, because a Locker's TTL is fixed.
type pool struct {
	mu sync.Mutex
	m  map[time.Duration]rueidislock.Locker
}

var lockers = pool{m: map[time.Duration]rueidislock.Locker{}}

func (p *pool) get(ttl time.Duration) (rueidislock.Locker, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l, ok := p.m[ttl]; ok {
		return l, nil
	}
	l, err := rueidislock.NewLocker(rueidislock.LockerOption{
		ClientOption:   rueidis.ClientOption{InitAddress: []string{os.Args[1]}},
		KeyMajority:    1,
		NoLoopTracking: true,
		KeyValidity:    ttl,
		TryNextAfter:   time.Second, // as in the library's tests; with 20 ms, one slow reply blocks it forever
	})
	if err == nil {
		p.m[ttl] = l
	}
	return l, err
}
