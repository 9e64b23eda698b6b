package agent

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
)

// The kinds of leases have the names that --json uses.
const (
	kindMutex    = "mutex"
	kindRead     = "read"
	kindWrite    = "write"
	kindPermit   = "permit"
	kindElection = "election"
	kindOnce     = "once"
)

// seconds is a duration in a request.
type seconds float64

const (
	maxTTL     seconds = 3600
	maxSeconds seconds = 1e9
	unlimited  seconds = maxSeconds       // the default of wait
	unset      seconds = -math.MaxFloat64 // the default of ttl, which leaves it to the store's URL

	minEvery = seconds(holdfast.MinPeriod / time.Second)
	maxEvery = seconds(holdfast.MaxPeriod / time.Second)
)

func (s seconds) duration() time.Duration {
	if s > 0 { // Zero would select a default.
		return max(time.Duration(s*1e9), time.Millisecond)
	}
	return 0
}

// A spec is the body of a PUT.
type spec struct {
	Name     string  `json:"name"`
	Kind     string  `json:"kind"`
	TTL      seconds `json:"ttl"`
	Wait     seconds `json:"wait"`
	MaxHold  seconds `json:"max_hold"`
	Fair     bool    `json:"fair"`
	Limit    int     `json:"limit"`
	Permits  int     `json:"permits"`
	Value    string  `json:"value"`
	Schedule string  `json:"schedule"`
	Every    seconds `json:"every"`
	Attempts int     `json:"attempts"`
	Label    string  `json:"label"`

	ReleaseAtExit bool `json:"release_at_exit"`

	// Ahead marks one of the attempts that a caller makes at all names of a list before it waits for any.
	Ahead bool `json:"ahead"`

	// With a tick, the caller's own scheduler has read the schedule, which is then only a description.
	Tick      string `json:"tick"`
	Next      string `json:"next"`
	LocalZone bool   `json:"local_zone"`
	Job       string `json:"job"` // see OnceOptions.Program

	handle holdfast.Handle // for an adoption
}

var defaultSpec = spec{Kind: kindMutex, TTL: unset, Wait: unlimited, Permits: 1}

// check finds the mistakes that the library cannot see.
func (s spec) check() *problem {
	switch s.Kind {
	case kindMutex, kindRead, kindWrite, kindPermit, kindElection, kindOnce:
	default:
		return invalid("unknown kind %.40q; use mutex, read, write, permit, election or once", s.Kind)
	}
	if err := CheckLabel(s.Label); err != nil {
		return invalid("%v", err)
	}
	describesJob := s.Schedule != "" || s.Every != 0 || s.Attempts != 0
	switch {
	case s.TTL != unset && (s.TTL <= 0 || s.TTL > maxTTL):
		return invalid("ttl %v is out of range; give it in seconds, above 0 and up to %v", s.TTL, maxTTL)
	case s.Wait < 0 || s.Wait > maxSeconds:
		return invalid("wait %v is out of range; give it in seconds, or leave it out for no limit", s.Wait)
	case s.MaxHold != 0 && (s.MaxHold < 0.1 || s.MaxHold > maxSeconds):
		return invalid("max_hold %v is out of range; give at least 0.1 seconds, or leave it out for no limit", s.MaxHold)
	case s.Fair && s.Kind != kindMutex:
		return invalid("fair needs the kind mutex")
	case s.Ahead && !slices.Contains([]string{kindMutex, kindRead, kindWrite}, s.Kind):
		return invalid("ahead needs the kind mutex, read or write")
	case (s.Limit != 0 || s.Permits != 1) && s.Kind != kindPermit:
		return invalid("limit and permits need the kind permit")
	case s.Value != "" && s.Kind != kindElection:
		return invalid("value needs the kind election")
	case describesJob && s.Kind != kindOnce:
		return invalid("schedule, every and attempts need the kind once")
	case s.Kind == kindOnce && s.Schedule == "" && s.Every == 0:
		return invalid("the call needs a schedule, or a period of at least a second")
	case s.Job != "" && s.Kind != kindOnce:
		return invalid("job needs the kind once")
	case s.Schedule != "" && s.Every != 0:
		return invalid("schedule and every cannot be used together")
	case s.Every != 0 && (s.Every < minEvery || s.Every > maxEvery):
		return invalid("every %v is out of range; give it in seconds, from 1 to 366 days", s.Every)
	}
	return s.checkTick()
}

// acquire returns the lease, and its run if it is for a tick or a period.
func (s *spec) acquire(ctx context.Context, locks *holdfast.Client, start time.Time) (lease *holdfast.Lease, run *holdfast.Run, err error) {
	switch {
	case s.isAdoption():
		lease, err = s.adopt(ctx, locks)
	case s.Kind == kindOnce:
		if run, err = s.startRun(ctx, locks, start); err == nil {
			lease = run.Lease
		}
	default:
		lease, err = s.lockFunc(locks)(ctx)
	}
	return lease, run, err
}

// limits returns the options that all kinds have.
func (s *spec) limits() (ttl, wait, maxHold time.Duration) {
	wait = s.Wait.duration()
	if s.Wait == unlimited {
		wait = 0
	}
	if s.Ahead { // Unlike TryLock, this passes no caller that waits in the agent or is being left a turn.
		wait = time.Nanosecond
	}
	return s.TTL.duration(), wait, s.MaxHold.duration()
}

// lockFunc returns the call that takes the lock. It does not make that call: with this large frame
// below it, a request would outgrow a stack of 16 KB, and a busy agent would spend a tenth of its time on copies.
func (s *spec) lockFunc(locks *holdfast.Client) func(context.Context) (*holdfast.Lease, error) {
	ttl, wait, maxHold := s.limits()
	switch s.Kind {
	case kindRead, kindWrite:
		rw := locks.RWMutex(s.Name, &holdfast.RWMutexOptions{TTL: ttl, Wait: wait, MaxHold: maxHold})
		if s.Kind == kindRead {
			return waitOrTry(s, rw.RLock, rw.TryRLock)
		}
		return waitOrTry(s, rw.Lock, rw.TryLock)
	case kindPermit:
		sem := locks.Semaphore(s.Name, s.Limit, &holdfast.SemaphoreOptions{TTL: ttl, Wait: wait, MaxHold: maxHold})
		return withArgument(waitOrTry(s, sem.Acquire, sem.TryAcquire), s.Permits)
	case kindElection:
		e := locks.Election(s.Name, &holdfast.ElectionOptions{TTL: ttl, Wait: wait, MaxHold: maxHold})
		return withArgument(waitOrTry(s, e.Campaign, e.TryCampaign), s.Value)
	}
	m := locks.Mutex(s.Name, &holdfast.MutexOptions{TTL: ttl, Wait: wait, MaxHold: maxHold, Fair: s.Fair})
	return waitOrTry(s, m.Lock, m.TryLock)
}

func withArgument[T any](lock func(context.Context, T) (*holdfast.Lease, error), arg T) func(context.Context) (*holdfast.Lease, error) {
	return func(ctx context.Context) (*holdfast.Lease, error) { return lock(ctx, arg) }
}

func (s *spec) startRun(ctx context.Context, locks *holdfast.Client, start time.Time) (*holdfast.Run, error) {
	ttl, wait, maxHold := s.limits()
	// Other callers must not skip a run that is undone because nobody collects it.
	options := &holdfast.OnceOptions{TTL: ttl, Wait: wait, MaxHold: maxHold, Attempts: s.Attempts, Program: s.Job, Setup: 2 * abandonAfter}
	o, err := s.once(locks, start, options)
	if err != nil {
		return nil, err
	}
	return waitOrTry(s, o.Start, o.TryStart)(ctx)
}

// once returns the job of a period, or the tick of a schedule at the given time.
func (s spec) once(locks *holdfast.Client, start time.Time, o *holdfast.OnceOptions) (*holdfast.Once, error) {
	if s.Every != 0 {
		return locks.Once(s.Name, s.Every.duration(), o), nil
	}
	tick, err := s.tickAt(start)
	if err != nil {
		return nil, err
	}
	return locks.OnceAt(s.Name, tick, o), nil
}

func waitOrTry[F any](s *spec, wait, try F) F {
	if s.Wait == 0 {
		return try
	}
	return wait
}

// A report is the body of a DELETE. Its outcome matters only for a run.
type report struct {
	Outcome holdfast.Outcome `json:"outcome"`
	Details string           `json:"details"`

	NoHandle   bool `json:"no_handle"`   // the caller has asked for a handle, but has not got it
	NoProgress bool `json:"no_progress"` // as in a stall, which the release may have overtaken
}

// notStarted is the outcome that leaves the tick to another caller.
const notStarted holdfast.Outcome = "not_started"

func (r report) check() *problem {
	switch r.Outcome {
	case "", holdfast.RunSucceeded, holdfast.RunFailed, holdfast.RunInterrupted, notStarted:
	default:
		return invalid("unknown outcome %.40q; use succeeded, failed, interrupted or not_started", r.Outcome)
	}
	if len(r.Details) > holdfast.MaxValueBytes {
		return invalid("details has %d bytes; use at most %d", len(r.Details), holdfast.MaxValueBytes)
	}
	return nil
}

// matters reports whether the loss of r could repeat or skip work, or hide a failure. A run
// without an outcome counts as interrupted.
func (r report) matters() bool { return r.Outcome != "" && r.Outcome != holdfast.RunInterrupted }

// record stores the outcome. As in Run.Do, a run whose lease has ended is no success.
func (r report) record(run *holdfast.Run, loss error) error {
	switch {
	case r.Outcome == notStarted:
		return run.Undo()
	case r.Outcome == holdfast.RunSucceeded && loss != nil:
		return run.Report(holdfast.RunFailed, "the lease ended before the work")
	}
	return run.Report(cmp.Or(r.Outcome, holdfast.RunInterrupted), r.Details)
}
