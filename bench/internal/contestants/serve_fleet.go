package contestants

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/delay"
)

// failurePause keeps a client whose calls fail at once from spinning.
const failurePause = 100 * time.Millisecond

// join opens a fleet's clients. One lock comes first, so that they do not race to create tables.
func (s *session) join(f Fleet) error {
	unlock, err := f.lock(s.ctx, s.Locker, "first", false)
	if err == nil {
		err = unlock()
	}
	if err != nil {
		return err
	}
	s.fleet = make([]Locker, f.Clients)
	s.fleet[0] = s.Locker
	return forEach(f.Clients-1, 4, func(i int) (err error) {
		s.fleet[i+1], err = Adapters[s.Library](s.ctx, s.Settings)
		return err
	})
}

// runFleet starts at once, so the time until r.At is a warm-up.
func (s *session) runFleet(r Request) (Reply, error) {
	t := newTally(*r.Fleet, time.Unix(0, r.At), r.Duration)
	// A deadline would tell the libraries when the round ends.
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	defer time.AfterFunc(time.Until(t.end), cancel).Stop()
	err := forEach(len(s.fleet), len(s.fleet), func(client int) error { return s.runClient(ctx, t, client) })
	return t.reply, err
}

func (s *session) runClient(ctx context.Context, t *tally, client int) error {
	sleeper, err := delay.NewSleeper()
	if err != nil {
		return err
	}
	defer sleeper.Close()
	name, reader := LockName(client%t.fleet.names()), t.fleet.isReader(client)
	for began := time.Now(); began.Before(t.end); began = time.Now() {
		unlock, err := t.fleet.lock(ctx, s.fleet[client], name, reader)
		t.waited(began)
		if err == nil {
			turn := t.enter(client)
			if err := sleeper.Sleep(min(turn, time.Until(t.end))); err != nil {
				return err
			}
			t.leave(client)
			err = unlock()
		}
		if err != nil && ctx.Err() == nil {
			t.failed(err)
			time.Sleep(failurePause)
		}
	}
	return nil
}
