package gocronlock

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/go-co-op/gocron/v2"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
)

// retryInterval is the pause after a failed campaign or a lost term. It is also how long a campaign
// retries by itself, so that IsLeader can report an outage.
const retryInterval = time.Second

// ElectorOptions configures an [Elector]. A nil *ElectorOptions selects the defaults.
type ElectorOptions struct {
	// TTL is how long no job runs after the leader has crashed. The default is the client's.
	TTL time.Duration

	// Value is what the leader publishes, such as its address. See [holdfast.Election.Leader].
	Value string

	// Logger receives an election at level Info, and the loss of the leadership or the start of an
	// outage at level Error. The default is slog.Default().
	Logger *slog.Logger
}

// An Elector is a [gocron.Elector] that campaigns in the background until it is closed, and again
// after each loss. It is safe for concurrent use.
//
// It does not keep a job from overlapping itself on the leader; use gocron.WithSingletonMode.
// gocron does not tell an elector when a job ends, and ignores lockers if it has an elector. Nor
// does it tell a job's name, so only the jobs of [Jobs] are on record, and can be paused.
type Elector struct {
	election *holdfast.Election
	value    string
	log      *slog.Logger

	open      context.Context // canceled by Close
	stop      context.CancelCauseFunc
	done      chan struct{} // closed when run returns
	resignErr error         // set before done is closed

	mu   sync.Mutex
	term *term // nil unless this is the leader
	err  error // why term is nil
}

// A term is one period as the leader.
type term struct {
	lease *holdfast.Lease
	tasks sync.WaitGroup
}

// NewElector joins the named election, and returns an Elector for gocron.WithDistributedElector.
// The caller must close it.
//
// It makes the first attempt under ctx before it returns, so that there is a leader for jobs that
// start immediately. It fails if ctx is done, or with [holdfast.ErrInvalid], [holdfast.ErrKind] or
// [holdfast.ErrClosed]. After any other failure, the Elector keeps trying.
func NewElector(ctx context.Context, locks *holdfast.Client, name string, o *ElectorOptions) (*Elector, error) {
	o = cmp.Or(o, new(ElectorOptions))
	e := &Elector{
		election: locks.Election(name, &holdfast.ElectionOptions{TTL: o.TTL, Patience: retryInterval}),
		value:    o.Value,
		log:      cmp.Or(o.Logger, slog.Default()).With("election", name),
		done:     make(chan struct{}),
	}
	lease, err := e.election.TryCampaign(ctx, e.value)
	for _, fatal := range []error{ctx.Err(), holdfast.ErrInvalid, holdfast.ErrKind, holdfast.ErrClosed} {
		if err != nil && errors.Is(err, fatal) {
			return nil, err
		}
	}
	e.open, e.stop = context.WithCancelCause(context.Background())
	go e.run(e.record(lease, err))
	return e, nil
}

// IsLeader implements [gocron.Elector]. It returns nil while the lease of the leader is valid, and
// sends no request. The error matches [holdfast.ErrHeld] if another machine leads, and
// [holdfast.ErrClosed] after Close. Any other error means that there may be no leader.
func (e *Elector) IsLeader(context.Context) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.check()
}

// check is IsLeader for a caller that holds e.mu.
func (e *Elector) check() error {
	switch {
	case e.open.Err() != nil:
		return context.Cause(e.open)
	case e.term == nil:
		return e.err
	}
	return e.term.lease.Check()
}

// Task returns a task that gives fn the leader's lease, which all runs of one term share. The
// context is canceled if the lease ends, the Elector is closed or gocron stops the job. The task
// returns fn's error, joined with the reason if the lease was lost.
//
// Name the job with gocron.WithName, because all such tasks have the same default name.
//
// If renewals fail, fn has a tenth of the TTL to return.
func (e *Elector) Task(fn func(ctx context.Context, lease *holdfast.Lease) error) gocron.Task {
	return gocron.NewTask(func(ctx context.Context) error {
		t, err := e.startTask()
		if err != nil {
			return err
		}
		defer t.tasks.Done()
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		defer context.AfterFunc(e.open, func() { cancel(context.Cause(e.open)) })()
		return runTask(ctx, t.lease, fn)
	})
}

func (e *Elector) startTask() (*term, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := e.check(); err != nil {
		return nil, err
	}
	e.term.tasks.Add(1)
	return e.term, nil
}

// Close stops the campaign and resigns, and returns the error of the release. It does not close
// the client. Shut the scheduler down first: runs of [Elector.Task] get only [holdfast.Lease.Margin]
// to stop, and other jobs are not awaited.
func (e *Elector) Close() error {
	e.stop(errClosed)
	<-e.done
	return e.resignErr
}

// errClosed matches holdfast.ErrClosed, whose own message is about the client.
var errClosed = lockerr.Matching(errors.New("the elector is closed"), holdfast.ErrClosed)

// run continues from the outcome of the first attempt, until e or its client is closed.
func (e *Elector) run(t *term, err error) {
	defer close(e.done)
	for {
		if t != nil {
			err = e.lead(t)
		}
		if e.open.Err() != nil || errors.Is(err, holdfast.ErrClosed) {
			return
		}
		if errors.Is(err, holdfast.ErrHeld) {
			t, err = e.record(e.election.Campaign(e.open, e.value))
			continue
		}
		if !backoff.Sleep(e.open, retryInterval) {
			return
		}
		// Unlike Campaign, this also returns if the store is back and another machine leads.
		t, err = e.record(e.election.TryCampaign(e.open, e.value))
	}
}

// record makes the outcome of a campaign visible to IsLeader, and returns it.
func (e *Elector) record(lease *holdfast.Lease, err error) (*term, error) {
	var t *term
	reason := err
	switch {
	case err == nil:
		t = &term{lease: lease}
		e.log.Info("elected leader", "token", lease.Token())
	case errors.Is(err, holdfast.ErrHeld):
		// The holder that err names would become outdated.
		reason = fmt.Errorf("not the leader: %w", &holdfast.HeldError{Name: e.election.Name()})
	case e.open.Err() == nil && (e.err == nil || errors.Is(e.err, holdfast.ErrHeld)): // once per outage
		e.log.Error("cannot campaign", "error", err)
	}
	e.set(t, reason)
	return t, err
}

// set is never called concurrently, so its caller may read the fields without e.mu.
func (e *Elector) set(t *term, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.term, e.err = t, err
}

// lead waits for the end of the term, resigns and returns the reason.
func (e *Elector) lead(t *term) error {
	select {
	case <-t.lease.Context().Done():
	case <-e.open.Done():
	}
	ended := t.lease.Check()
	e.set(nil, ended)
	if ended != nil {
		e.log.Error("no longer the leader", "error", ended)
	}
	// The release would let the next leader start, so the tasks first get their time to stop.
	task.AwaitBriefly(context.Background(), task.Spawn(t.tasks.Wait), t.lease.Margin())
	if err := t.lease.Unlock(); ended == nil {
		e.resignErr = err
	}
	return ended
}
