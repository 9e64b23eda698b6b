package holdfast

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// lockWhileDue acquires the lock, but stops waiting as soon as the record decides the call.
func (s *starter) lockWhileDue(ctx context.Context) (*Lease, error) {
	// Following the record can take further connections, so a call that finds the lock free does not.
	blocked := make(chan struct{})
	s.mutex.blocked = new(sync.OnceFunc(func() { close(blocked) }))
	s.lock.client.engine.Go(func() {
		select {
		case <-blocked:
			s.followRecord()
		case <-s.waiting.Done():
		}
	})
	l, err := s.lockInTurn(ctx)
	if err == nil || ctx.Err() != nil {
		return l, err
	}
	if s.waiting.Err() != nil {
		if err = context.Cause(s.waiting); !errors.Is(err, ErrHeld) {
			return nil, err
		}
	}
	if errors.Is(err, ErrHeld) || errors.Is(err, ErrUnavailable) {
		// On a busy machine the wait can end before this client has seen the holder's run.
		if r, readErr := s.records.Get(ctx, s.Name(), 0); readErr == nil {
			err = cmp.Or(s.decide(r), err)
		}
	}
	return nil, err
}

// followRecord ends the wait once the record decides the call.
func (s *starter) followRecord() {
	src := record.Source{Kind: record.Once, Name: s.Name(), Wait: s.records.WaitValue}
	src.Read = func(ctx context.Context) (record.Record, time.Duration, error) {
		r, err := s.records.Get(ctx, src.Name, 0)
		return r, 0, err
	}
	for r, err := range s.records.Follow(s.waiting, src, -1) {
		if err != nil { // Lock reports a failing store
			return
		}
		if err := s.decide(r); isDecision(err) {
			s.endWait(err)
			return
		}
	}
}

func isDecision(err error) bool {
	switch err.(type) {
	case *NotDueError, *ExhaustedError, *HeldError:
		return true
	}
	return errors.Is(err, ErrRefused)
}

// lockInTurn acquires the lock, but first leaves it to others if they may have a better claim.
func (s *starter) lockInTurn(ctx context.Context) (*Lease, error) {
	for first := true; ; first = false {
		begin, opts := time.Now(), &s.mutex.opts
		l, err := s.mutex.Lock(s.waiting)
		waited := time.Since(begin)
		if err != nil || !first && waited < giveWay {
			return l, err
		}
		last := s.lastRecord()
		if time.Since(s.begin) >= giveWay { // An attempt may have started just before an outage.
			if last, err = s.records.Get(ctx, s.Name(), max(time.Until(l.Deadline()), 0)); err != nil {
				_ = l.unlock() // as below
				return nil, lockerr.Attribute(err, lockerr.DeadlineSetting)
			}
		}
		pause := s.pauseForReport(last, waited)
		if pause > 0 {
			s.extendStandBy(pause + giveWay)
		} else if first {
			pause = s.pauseForNextTick(waited)
		}
		if pause <= 0 {
			return l, nil
		}
		_ = l.unlock() // a failed release continues in the background
		(*s.mutex.blocked)()
		backoff.Sleep(s.waiting, pause)
		if opts.Wait > 0 {
			opts.Wait = max(opts.Wait-time.Since(begin), 1)
		}
	}
}

// pauseForNextTick makes a call that has waited beyond its next tick give way to the call for that
// one. Otherwise the calls for a job that is slower than its schedule would pile up without end.
func (s *starter) pauseForNextTick(waited time.Duration) time.Duration {
	outdated := s.tick != nil && waited >= giveWay && !s.now().Before(s.tick.Next)
	if wait := s.mutex.opts.Wait; outdated && (wait <= 0 || wait > waited+startWindow) {
		return giveWay
	}
	return 0
}

// pauseForReport returns the rest of record.ReportGrace, but at most half of what is left of Wait.
func (s *starter) pauseForReport(last record.Record, waited time.Duration) time.Duration {
	mayHaveExpired := last.SinceStart() >= s.mutex.opts.effectiveTTL(s.mutex.client.TTL())/2
	if last.Outcome != "" || s.compare(last) != 0 || !mayHaveExpired {
		return 0
	}
	pause := record.ReportGrace - min(time.Since(s.begin), s.lock.client.engine.ReachableFor())
	if wait := s.mutex.opts.Wait; wait > 0 {
		pause = min(pause, (wait-waited)/2)
	}
	return pause
}
