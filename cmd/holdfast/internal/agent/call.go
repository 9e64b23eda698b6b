package agent

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/stack"
	"github.com/holdfast-go/holdfast/internal/stall"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	pollLimit    = 2 * time.Second        // how long a request waits at most; a paused caller counts as alive meanwhile
	releaseLimit = 4 * time.Second        // the same for a DELETE; Unlock takes up to 3 s
	freshLimit   = 100 * time.Millisecond // a request that has waited longer carries no grant
	abandonAfter = 3 * time.Second        // without an open request, if nothing was promised
	drift        = 0.01                   // how much slower a caller's clock may run
)

// A call is one acquisition, from its first PUT until its lock is released:
//
//	waiting ──► granted ──► promised ──► ending ──► retired
//
// It can begin to end in each state. It is promised once a reply has told the caller how long the
// lease is valid. From then on, only its caller or the end of that time unlocks it. In particular,
// the end of the lease does not, because the caller may not have heard of that.
type call struct {
	agent   *Agent
	id      string
	spec    spec
	origin  origin
	started time.Time
	cancel  context.CancelFunc

	decided    chan struct{} // closed when the wait is over, and the next six fields are set
	lease      *holdfast.Lease
	run        *holdfast.Run // for a tick or a period
	refusal    *problem      // if there is no lease
	warnings   []string
	detachable bool
	stalled    stall.Switch // for an election

	retired chan struct{} // closed when result is set
	result  *problem

	silent    atomic.Bool // the caller has stopped renewing
	recording atomic.Bool // it has an outcome that matters, and the store has not got that yet

	mu        sync.Mutex   // guards the fields below, so that no promise follows the decision to unlock
	polls     int          // the open requests
	poller    *poller      // set while a batch has postponed its reply
	line      *waitingLine // the line of a stream that answerLine serves
	promised  bool
	holdsFrom time.Time // about when max_hold began to count
	endsAt    time.Time // if promised, or without an open request
	collectBy time.Time // for an adoption, when the first TTL of its lease ends
	timer     *time.Timer
	ending    *problem

	waitWarning string // for the replies with the status 202
}

// A grant is the reply that promises a lease.
type grant struct {
	ID      string    `json:"id,omitempty"` // A batch has it in the result instead.
	Token   int64     `json:"token,string"`
	Valid   float64   `json:"valid"`
	Tick    time.Time `json:"tick,omitzero"`
	Attempt int       `json:"attempt,omitzero"`
	Final   bool      `json:"final,omitzero"`

	// Renewals leave these out.
	Name       string   `json:"name,omitempty"` // for an adoption
	Detachable bool     `json:"detachable,omitzero"`
	Warnings   []string `json:"warnings,omitempty"`
}

// startCall waits for the lock outside any request, so that it keeps its place between polls.
func (a *Agent) startCall(ctx context.Context, id string, s spec, o origin) *call {
	c := &call{agent: a, id: id, spec: s, origin: o, started: time.Now(), decided: make(chan struct{}), retired: make(chan struct{})}
	ctx, cancel := context.WithCancel(context.WithValue(ctx, callKey{}, c))
	c.cancel = cancel
	c.timer = time.AfterFunc(abandonAfter, c.expire)
	go func() {
		stack.Grow()
		c.decide(ctx)
		cancel()
		c.answerLine()
	}()
	return c
}

func (c *call) decide(ctx context.Context) {
	if c.spec.Kind == kindElection {
		ctx = stall.With(ctx, &c.stalled)
	}
	locks, s, err := c.awaitStore(ctx)
	if err == nil {
		c.lease, c.run, err = s.acquire(ctx, locks, c.started)
		c.detachable = s.Kind == kindMutex && admin.Of(locks).CanDetach()
	}
	granted := time.Now()
	if c.run != nil { // Its lock was granted before its record was read and written.
		ttl := cmp.Or(s.TTL.duration(), locks.TTL())
		granted = granted.Add(-min(time.Since(c.started), ttl/10))
	}
	if !errors.Is(err, holdfast.ErrInvalid) {
		c.warnings, err = c.judge(ctx, locks, err)
	}
	if err != nil {
		c.refusal = problemOf(err)
		c.refusal.Warnings = c.warnings
		if errors.Is(err, holdfast.ErrDeadlock) && c.spec.Wait == unlimited { // With a limit, the caller expects "held".
			c.refusal.Code = codeDeadlock
		}
		if ctx.Err() != nil {
			c.refusal = errStopping // unless the call is ending for another reason
		}
		defer c.end(c.refusal, report{})
	}
	c.mu.Lock()
	c.holdsFrom = granted
	if err == nil && s.isAdoption() {
		c.collectBy = c.lease.Deadline().Add(c.lease.Margin())
	}
	c.followPollerLocked()
	close(c.decided)
	c.mu.Unlock()
	if err == nil {
		c.notify()
	}
}

// awaitStore returns the client, and the spec with what is left of its wait. As under "run", only
// a call with a limited wait outlasts an outage of a store that has never replied.
func (c *call) awaitStore(ctx context.Context) (*holdfast.Client, spec, error) {
	for s := c.spec; ; s.Wait = max(c.spec.Wait-seconds(time.Since(c.started).Seconds()), 0) {
		locks, err := c.agent.config.Locks()
		if err == nil || s.Wait == 0 || s.Wait == unlimited || ctx.Err() != nil || problemOf(err).Code != codeUnavailable {
			return locks, s, err
		}
		backoff.Sleep(ctx, min(s.Wait.duration(), 100*time.Millisecond))
	}
}

// followPollerLocked lets a waiting call last as long as the polls of its caller go on.
func (c *call) followPollerLocked() {
	if c.poller == nil {
		return
	}
	if t := c.poller.seen().Add(abandonAfter); t.After(c.endsAt) {
		c.endsAt = t // The timer is reset when it fires.
	}
}

// notify tells a caller that polls to repeat its request. Its polls then no longer keep the call
// alive, or they would keep a grant that it ignores.
func (c *call) notify() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.poller != nil {
		c.poller.add(c.id)
		c.poller = nil
	}
}

// warnWhileWaiting tells a caller that polls to repeat its request, whose reply then has the
// warning. Unlike after notify, the polls go on keeping the call alive. Only the first warning counts.
func (c *call) warnWhileWaiting(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waitWarning != "" {
		return
	}
	c.waitWarning = text
	if c.poller != nil {
		c.poller.add(c.id)
	}
}

// waitReply returns the body for a request that must be repeated, or nil.
func (c *call) waitReply() any {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waitWarning == "" || task.IsClosed(c.decided) {
		return nil
	}
	return warningsReply{[]string{c.waitWarning}}
}

// beginPoll keeps the call alive for a PUT until finishPoll, and returns the time of that request.
func (c *call) beginPoll() time.Time {
	asked := time.Now()
	c.addPolls(1)
	return asked
}

// finishPoll returns neither a grant nor a problem if the request must be repeated.
func (c *call) finishPoll(ctx context.Context, asked time.Time, patience time.Duration) (*grant, *problem) {
	defer c.addPolls(-1)
	switch {
	case !await(ctx, c.decided, patience):
		return nil, nil
	case c.refusal != nil:
		<-c.retired
		return nil, c.result
	case time.Since(asked) > freshLimit: // The caller counts its deadline from the request.
		return nil, nil
	}
	return c.promise(true)
}

// await reports whether done is closed within d, and while the caller is connected.
func await(ctx context.Context, done <-chan struct{}, d time.Duration) bool {
	if d > 0 && !task.IsClosed(done) {
		task.AwaitBriefly(ctx, done, d)
	}
	return task.IsClosed(done) && ctx.Err() == nil
}

func (c *call) addPolls(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.polls += n
	if c.polls == 0 && !c.promised && c.ending == nil {
		c.endAtLocked(time.Now().Add(abandonAfter))
	}
}

func (c *call) endAtLocked(t time.Time) {
	c.endsAt = t
	c.timer.Reset(time.Until(t))
}

// promise tells the caller how long the lease is valid. Only a PUT may make the first promise.
func (c *call) promise(mayBeFirst bool) (*grant, *problem) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.ending != nil:
		return nil, c.ending
	case !c.promised && !mayBeFirst:
		return nil, errNotGranted
	}
	deadline := c.lease.Deadline()
	if err := c.lease.Check(); err != nil {
		return nil, problemOf(err)
	}
	if !c.promised {
		c.run.Begin()
	}
	c.promised = true
	c.endAtLocked(deadline.Add(c.lease.Margin()))
	valid := time.Duration(float64(time.Until(deadline)) * (1 - drift))
	g := &grant{Token: c.lease.Token(), Valid: float64(valid.Milliseconds()) / 1000, Tick: c.run.Tick(), Attempt: c.run.Attempt()}
	// The library's limit began a moment before holdsFrom.
	g.Final = c.spec.MaxHold > 0 && deadline.Sub(c.holdsFrom) > c.spec.MaxHold.duration()-freshLimit
	if mayBeFirst {
		g.Name, g.Detachable, g.Warnings = c.spec.handle.Name(), c.detachable, c.warnings
	}
	return g, nil
}

func (c *call) isPromised() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.promised && c.ending == nil
}

// expire ends a call whose caller has fallen silent. The timer may have been reset since it fired.
func (c *call) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.followPollerLocked()
	switch {
	case c.ending != nil:
	case time.Now().Before(c.endsAt):
		c.timer.Reset(time.Until(c.endsAt))
	case c.promised:
		c.silent.Store(true)
		c.endLocked(errExpired, report{Details: "the caller stopped renewing"})
	case c.polls > 0:
	case c.spec.isAdoption():
		c.expireAdoptionLocked()
	default:
		c.endLocked(errAbandoned, report{})
	}
}
