// Package inbox makes a replica of "holdfast cron" serve requests for manual runs. Package
// [jobrequest] has the protocol.
package inbox

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/jobstore"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// pollInterval keeps an idle replica to one request a second on the stores that need two for a
	// read. A watch would poll faster than that on several stores, or keep a connection.
	pollInterval = 2 * time.Second

	// quickPoll replaces that on request; see Server.Polled.
	quickPoll = 400 * time.Millisecond

	// retryPause follows a step that has met an outage or a replica without room.
	retryPause = time.Second

	// watchInterval is how often a replica checks that another one still serves its request.
	watchInterval = jobrequest.MaxSilence / 3

	notServed = "holdfast jobs --run cannot reach this replica"
)

// A Run makes the manual run of a request, whose job must start by the given time, and returns its end.
type Run func(id string, startBy time.Time) jobrequest.Progress

// A Server serves the requests of one group.
type Server struct {
	Group   string
	Replica jobrequest.Replica
	Store   *jobstore.Store
	Log     func(output.Event)

	// Polled gets the result of each poll, and reports whether the next should come soon.
	Polled func(inbox record.Record, err error) (soon bool)

	// Has reports whether the replica has the job.
	Has func(job string) bool

	// Reserve makes room for a run, until release is called. Both are nil if the replica cannot run
	// the job now.
	Reserve func(job string) (run Run, release func())
}

// Serve polls the inbox until ctx is done, and then waits for its runs.
func (s *Server) Serve(ctx context.Context) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	known := map[string]*request{}
	unbroken := false // the previous poll has succeeded
	for pause := time.Duration(0); ctx.Err() == nil; backoff.Sleep(ctx, pause) {
		inbox, err := s.Store.Inbox(ctx, s.Group)
		pause = pollInterval
		if soon := s.Polled(inbox, err); soon {
			pause = quickPoll
		}
		if err != nil {
			if s.isLasting(ctx, err) {
				pause = record.BeatInterval
			}
			unbroken = false
			continue
		}
		before := known
		known = map[string]*request{}
		for _, n := range inbox.Notices {
			r := before[n.ID]
			switch {
			case r == nil && !s.Has(n.Job):
				continue
			case r == nil:
				r = &request{Notice: n}
				r.fresh.Store(unbroken)
				tasks.Go(func() { s.follow(ctx, r) })
			case n.Reminders > r.Reminders:
				r.fresh.Store(true)
			}
			known[n.ID] = r
		}
		unbroken = true
	}
}

// A request is one that the replica has found in the inbox.
type request struct {
	record.Notice // as first seen

	// fresh means that the notice or a reminder has come while the replica was polling. Any other
	// request may be pending only in a snapshot from before its run, which the store has restored.
	fresh atomic.Bool
}

// isLasting reports whether err is more than an outage, and then warns of it.
func (s *Server) isLasting(ctx context.Context, err error) bool {
	lasting := ctx.Err() == nil && lockerr.IsPermanent(err)
	if lasting {
		s.Store.WarnAboutState("", notServed, err)
	}
	return lasting
}

// follow sees a request to its end. That puts the death of the replica that has claimed it on record,
// even if the requester has gone.
func (s *Server) follow(ctx context.Context, n *request) {
	claim, err := s.Store.NewClaim(n.Notice, s.Replica)
	if err != nil {
		return
	}
	for state := jobrequest.Pending; ctx.Err() == nil; {
		state, err = s.step(ctx, n, claim, state)
		switch {
		case state.Ended() || errors.Is(err, jobrequest.ErrGone):
			return
		case err != nil && s.isLasting(ctx, err):
			return
		case state == jobrequest.Pending:
			backoff.Sleep(ctx, retryPause)
		default:
			backoff.Sleep(ctx, watchInterval)
		}
	}
}

// step serves a pending request if it can, and returns the next state.
func (s *Server) step(ctx context.Context, n *request, claim *jobrequest.Claim, state jobrequest.State) (jobrequest.State, error) {
	if state == jobrequest.Pending && n.fresh.Load() {
		if end, err := s.take(ctx, n.Job, claim); err != nil || end.Ended() {
			return end, err
		}
	}
	r, err := claim.Look(ctx)
	if err != nil || r.State == jobrequest.Pending { // A failover may have undone the claim of a job that runs.
		return state, err
	}
	return r.State, nil
}

// take returns the state Pending unless it has found or made an end.
func (s *Server) take(ctx context.Context, job string, claim *jobrequest.Claim) (jobrequest.State, error) {
	run, release := s.Reserve(job)
	if run == nil {
		return jobrequest.Pending, nil
	}
	defer release()
	claiming, cancel := jobstore.Outlast(ctx) // A stop must not leave a claim without an answer.
	r, taken, err := claim.Take(claiming)
	cancel()
	switch {
	case err == nil && r.State.Ended():
		return r.State, nil
	case !taken:
		return jobrequest.Pending, err
	}
	s.Log(output.Event{Event: "requested", Name: job, Manual: true, Message: fmt.Sprintf("%.100q has asked for a manual run", r.By)})
	startBy := claim.StartBy()
	stopBeats := task.Start(context.Background(), func(ctx context.Context) { keepClaim(ctx, claim) })
	end := run(r.ID, startBy)
	stopBeats()
	reporting, cancel := jobstore.Outlast(ctx) // The write is repeated in an outage, until the limit or shortly after a stop.
	defer cancel()
	if err := jobrequest.Retry(reporting, func(ctx context.Context) error { return claim.Report(ctx, end) }); err != nil {
		s.Log(output.Event{Event: "warning", Name: job, Manual: true, Message: "the requester may not learn the outcome: " + err.Error()})
	}
	return end.State, nil
}

// keepClaim gives signs of life until ctx is done.
func keepClaim(ctx context.Context, claim *jobrequest.Claim) {
	for pause := jobrequest.BeatInterval; ctx.Err() == nil; {
		backoff.Sleep(ctx, pause)
		if pause = jobrequest.BeatInterval; claim.Report(ctx, jobrequest.Progress{State: jobrequest.Running}) != nil {
			pause = retryPause
		}
	}
}
