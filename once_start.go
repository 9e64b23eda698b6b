package holdfast

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	// startWindow is how long a call that does not wait gives the lock's holder to record its
	// run. Callers that start together then skip the run instead of finding the lock held.
	// The holder's write competes with their requests, so it gets the time of any request.
	startWindow = defaultTimeout

	// giveWay is how long a call whose tick has passed leaves the lock to a later tick.
	giveWay = time.Second
)

// A starter is one call that starts a run.
type starter struct {
	*Once
	mutex   Mutex // Once.lock with the limits of this call
	records *record.Store
	begin   time.Time

	waiting context.Context // ends once the call no longer needs the lock; the cause is its result
	endWait context.CancelCauseFunc

	mu       sync.Mutex  // guards the fields below, because the record is followed in another goroutine
	standBy  *time.Timer // ends the stand-by; nil unless the call has found an attempt running
	last     record.Record
	lastRead time.Time
}

func (o *Once) start(ctx context.Context, wait bool) (*Run, error) {
	if err := o.check(ctx); err != nil {
		return nil, err
	}
	if record.IsForDaemon(ctx) {
		o = new(*o)
		o.byDaemon = true
	}
	s := &starter{Once: o, mutex: o.lock, records: o.lock.client.records, begin: time.Now()}
	s.waiting, s.endWait = context.WithCancelCause(ctx)
	defer s.stop()

	opts := &s.mutex.opts
	ttl := opts.effectiveTTL(o.lock.client.TTL())
	if o.attempts > 1 && opts.Patience == 0 && opts.Wait == 0 {
		// An outage of one TTL ends the running attempt, which is when its stand-by is needed.
		opts.Patience = max(o.period, ttl)
	}
	patience, setting := cmp.Or(opts.Patience, opts.Wait, ttl), lockerr.PatienceSetting
	if opts.Wait > 0 && (patience < 0 || patience >= opts.Wait) {
		patience, setting = opts.Wait, lockerr.WaitSetting
	}
	if !wait {
		opts.Wait, s.mutex.waitSetting, patience = startWindow, "the fixed limit for a run that does not wait", 0
	}
	if err := s.checkBeforeLock(ctx, patience); err != nil {
		return nil, lockerr.Attribute(err, setting)
	}
	l, err := s.lockWhileDue(ctx)
	if last := s.lastRecord(); errors.Is(err, ErrHeld) && last.Starting && o.attempts <= 1 && s.compare(last) == 0 && ctx.Err() == nil {
		opts.Wait = startWindow // That run is about to decide this call, but needs another write.
		l, err = s.lockWhileDue(ctx)
	}
	if err != nil {
		return nil, err
	}
	run, err := s.recordStart(ctx, l)
	if err != nil {
		_ = l.unlock() // a failed release continues in the background
	}
	return run, err
}

func (s *starter) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endWait(nil)
	if s.standBy != nil {
		s.standBy.Stop()
	}
}

// checkBeforeLock lets a call that skips or is refused end without a write.
func (s *starter) checkBeforeLock(ctx context.Context, patience time.Duration) error {
	last, err := s.records.Get(ctx, s.Name(), patience)
	if err == nil && s.reportsExhaustion() && s.attempts <= 1 && s.compare(last) == 0 {
		// This call will not get the lock, which would show that the run was interrupted.
		last, err = s.checkInterrupted(ctx, last, patience)
	}
	if err != nil {
		return err
	}
	// A pause outranks a failure and a stand-by. A call that skips anyway need not read it.
	if _, err := s.checkDue(last); !errors.Is(err, ErrNotDue) && !s.byDaemon {
		if err := s.checkPause(ctx, last, patience); err != nil {
			return err
		}
	}
	if err := s.decide(last); err != nil || s.tick == nil {
		return err
	}
	return s.tick.checkStoreClock(ctx, s.records, s.Name(), patience)
}

// checkInterrupted is like MarkInterrupted, but allows for a late report.
func (s *starter) checkInterrupted(ctx context.Context, r record.Record, patience time.Duration) (record.Record, error) {
	marked, _, err := s.lock.client.records.MarkInterrupted(ctx, r, patience)
	r.Age = marked.Age // The inspection may have waited for the store.
	if pause := s.pauseForReport(r, time.Since(s.begin)); err == nil && marked.Outcome == record.Interrupted && pause > 0 {
		backoff.Sleep(ctx, pause)
		marked, _, err = s.lock.client.records.MarkInterrupted(ctx, r, patience)
	}
	return marked, err
}

// decide returns the call's result, or nil if r leaves it a run to start or to stand by for.
func (s *starter) decide(r record.Record) error {
	standBy, err := s.checkDue(r)
	if standBy {
		// Even a late call gets the time to find that the lock is free.
		if left := max(s.untilNext(r), giveWay); s.beginStandBy(left) {
			s.lock.client.emit(s.waiting, Event{Kind: StandingBy, Name: s.Name(), LockKind: s.lock.kind.String(), Until: time.Now().Add(left)})
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last, s.lastRead = r, time.Now()
	if skip, ok := err.(*NotDueError); ok && skip.Overtaken && s.standBy != nil {
		return s.standByEnded()
	}
	return err
}

// lastRecord returns the latest record that decide has seen, with its present age.
func (s *starter) lastRecord() record.Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.last
	last.Age += time.Since(s.lastRead)
	return last
}

// beginStandBy limits the wait to d, and reports whether the call was not standing by already.
func (s *starter) beginStandBy(d time.Duration) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.standBy != nil || s.waiting.Err() != nil {
		return false
	}
	s.standBy = time.AfterFunc(d, func() { s.endWait(s.standByEnded()) })
	return true
}

// extendStandBy makes a stand-by last for at least d.
func (s *starter) extendStandBy(d time.Duration) {
	left := s.untilNext(s.lastRecord())
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.standBy != nil && left < d {
		s.standBy.Reset(d)
	}
}

func (s *starter) standByEnded() *HeldError {
	waited, end := time.Since(s.begin), "the end of the period"
	if s.tick != nil {
		end = "the next tick"
	}
	return &HeldError{
		Name: s.Name(), Waited: waited, StandByEnded: true, cause: context.DeadlineExceeded,
		reason: fmt.Sprintf("stood by for %v, and no attempt succeeded before %s", waited.Round(time.Millisecond), end),
	}
}

// recordStart writes the record of a new run. The compare-and-set, not the lock, is what limits
// the runs, so that also holds for a caller that has lost its lock.
//
// Only one caller runs, even if another has lost the lock without noticing. AtLeast would not do,
// because SQLite frees the lock of a dead process.
func (s *starter) recordStart(ctx context.Context, l *Lease) (*Run, error) {
	patience := func() time.Duration { return max(time.Until(l.Deadline()), 0) }
	if time.Since(s.begin) >= giveWay { // The job may have been paused meanwhile.
		if err := s.checkPause(ctx, s.lastRecord(), patience()); err != nil {
			return nil, lockerr.Attribute(err, lockerr.DeadlineSetting)
		}
	}
	last, err := s.records.Get(ctx, s.Name(), patience())
	for err == nil {
		run := &Run{Lease: l, previous: last, read: time.Now()}
		// A run with a smaller token no longer has the lock. Any other has taken it, or is from
		// before a loss of data, which only the store can tell.
		ended := last.Token < l.handle.Token()
		if last.Outcome == "" && !ended {
			if ended, err = l.client.records.ConfirmHold(ctx, l.handle, patience()); err != nil {
				break
			}
		}
		if last.Outcome == "" && ended {
			if last.Starting = false; s.reportsExhaustion() {
				last.Outcome = record.Interrupted
			}
		}
		if err := cmp.Or(s.decide(last), l.handle.Err()); err != nil {
			return nil, err
		}
		if last.Outcome == "" && s.compare(last) == 0 {
			return nil, fmt.Errorf("%w: host %q has started an attempt with a later token", ErrLost, last.Host)
		}
		run.record = s.newRecord(last, l)
		if s.tick != nil {
			run.tick = s.tick.Time
		}
		var res record.Result
		if res, err = s.records.Put(ctx, run.record, last.Version, run.record.RunTTL(), patience()); res.Written {
			l.inseparable, run.started = true, time.Now()
			run.record.Starting = false
			run.setup = time.AfterFunc(s.setup, run.recordBeginning)
			if err := l.handle.Err(); err != nil { // the next run may have started by now
				return nil, run.undoAfter(ctx, err)
			}
			return run, nil
		}
		if err != nil && res.Unconfirmed {
			return nil, mayCount(lockerr.Attribute(err, lockerr.DeadlineSetting))
		}
		last = res.Stored
	}
	return nil, lockerr.Attribute(err, lockerr.DeadlineSetting)
}

func (s *starter) newRecord(last record.Record, l *Lease) record.Record {
	now := s.now()
	r := last.Successor(now)
	r.Token, r.Period, r.Started, r.Starting = l.handle.Token(), s.period, record.Stamp(now), true
	r.Program = s.program
	r.Host, r.PID = l.client.hostAndPID()
	if s.compare(last) == 0 {
		r.Retries, r.Delay = last.Retries+1, last.SinceFirstAttempt()
	}
	if t := s.tick; t != nil {
		r.Tick, r.Next, r.Schedule = t.Time.UTC(), t.Next.UTC(), t.Schedule
	}
	return r
}

// mayCount returns the error of a run that did not start although its record may be stored.
func mayCount(err error) error {
	return fmt.Errorf("%w; %w", err, lockerr.ErrMayCount)
}
