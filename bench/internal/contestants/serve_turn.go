package contestants

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/bench/internal/delay"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/redisfence"
)

const (
	// turnLimit is the timeout of a turn's context, and the MaxHold of that contestant.
	turnLimit = time.Minute
	// wakeTime covers the time that an idle thread needs to wake. Worker.java has it too.
	wakeTime = 200 * time.Microsecond
)

// A doer is a locker whose library runs a function under a lock, and has fencing tokens.
type doer interface {
	Do(ctx context.Context, name string, fn func(context.Context, fence.Lease) error) error
}

// do runs fn under the named lock. The lease is nil if the library has no tokens.
func (s *session) do(ctx context.Context, name string, fn func(context.Context, fence.Lease) error) error {
	ctx, cancel := context.WithTimeout(ctx, turnLimit)
	defer cancel()
	if d, ok := s.Locker.(doer); ok {
		return d.Do(ctx, name, fn)
	}
	unlock, err := s.Lock(ctx, name)
	if err != nil {
		return err
	}
	return errors.Join(fn(ctx, nil), unlock())
}

// takeTurns runs the loops of a request with a Turn. The last turns of a round can take long, so
// it cancels the calls only if none of them has had the lock for stuckAfter.
func (s *session) takeTurns(loops []loop, turn Turn, end time.Time) error {
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	stuck := time.AfterFunc(time.Until(end)+stuckAfter, cancel)
	defer stuck.Stop()
	return forEach(len(loops), len(loops), func(i int) error { return loops[i].takeTurns(ctx, s, turn, end, stuck) })
}

// takeTurns is like run.
func (l *loop) takeTurns(ctx context.Context, s *session, turn Turn, end time.Time, stuck *time.Timer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	sleeper, err := delay.NewSleeper()
	if err != nil {
		return err
	}
	defer sleeper.Close()
	for began := time.Now(); began.Before(end) || len(l.samples) == 0; began = time.Now() {
		ran := false
		err := s.do(ctx, l.name, func(ctx context.Context, lease fence.Lease) (err error) {
			locked := time.Now()
			ran, l.samples = true, append(l.samples, locked.Sub(began))
			if locked.Before(end) {
				l.grants++
			} else {
				stuck.Reset(stuckAfter)
			}
			if l.holders.Add(1) != 1 {
				l.overlaps++
			}
			if turn.Stock != "" {
				err = l.sell(ctx, s.data, lease, turn.Stock)
			} else {
				err = workUntil(sleeper, locked.Add(turn.Work))
			}
			l.holders.Add(-1)
			l.worked += time.Since(locked)
			return err
		})
		if !ran && ctx.Err() != nil {
			l.samples, l.stuck = append(l.samples, time.Since(began)), 1
			return nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// workUntil sleeps for most of the time, as a caller that waits for a database does. It spins
// for the rest, because a sleep ends late.
func workUntil(sleeper *delay.Sleeper, end time.Time) error {
	if d := time.Until(end) - wakeTime; d > 0 {
		if err := sleeper.Sleep(d); err != nil {
			return err
		}
	}
	for time.Now().Before(end) {
	}
	return nil
}

// sell is the sale of examples/httpservice. Without a lease, its commands are not fenced.
func (l *loop) sell(ctx context.Context, rdb *redis.Client, lease fence.Lease, key string) error {
	command := func(name string, args ...any) *redis.Cmd {
		if lease == nil {
			return rdb.Do(ctx, append([]any{name, key}, args...)...)
		}
		return redisfence.Do(ctx, rdb, lease, name, key, args...)
	}
	stock, err := command("GET").Int()
	if err != nil || stock <= 0 {
		return err
	}
	if err = command("SET", stock-1).Err(); err == nil {
		l.sold++
	}
	return err
}
