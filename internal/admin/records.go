package admin

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/access"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A Record describes an Election that has a leader, a Once that has run or is a known [Job], or
// a Latch that is closed. The lock of a leader or of a run in progress also appears as a Holder.
type Record struct {
	Name    string
	Kind    string           // "election", "once" or "latch"
	Leader  holdfast.Leader  // for an election
	LastRun holdfast.RunInfo // for a Once; zero if no tick of a known Job has run
	Count   int              // for a latch

	// LastSuccess is when the latest successful run of a Once ended, on the clock of its
	// machine. It is zero if there is none on record.
	LastSuccess time.Time

	// Failed means that the latest run that has ended failed or was interrupted, or that the job
	// could not start since. It stays set while the next run is in progress.
	Failed      bool
	LastFailure holdfast.RunInfo // zero if there is none on record

	// Due is the first tick of Schedule that still needs a run. It is usually the one after that of
	// LastRun. It is zero for a run per period and a paused job.
	Due      time.Time
	Schedule string

	// Overdue means that no run has started for Due, although it is five minutes old, or as old as
	// the time between two ticks. It is also set if the tick of LastRun is so far in the future
	// that it stops the job.
	Overdue bool

	// Removed means that the replicas of "holdfast cron" have dropped the job from their crontab, and
	// that it has not run since. Such a job has no Due, and is neither Overdue nor Failed.
	Removed bool

	// Orphaned means that the job's group has live replicas, but none of them has the job, although it
	// is not Removed. It still becomes Overdue, because its line may have been lost by accident.
	Orphaned bool

	// SilentSince is that of the Holder under whose lock LastRun is in progress, or else zero.
	SilentSince time.Time

	// Waiting is zero unless "holdfast cron" is still trying to start a tick, or to repeat it.
	Waiting record.Wait

	// State is nil unless the job has one, and the client may read it.
	State *JobState

	earlier *[]record.EarlierRun // a pointer keeps Record comparable
	group   *jobGroup
}

// Runs returns up to 20 runs of a Once, beginning with LastRun. The earlier ones lack PID,
// Period, Program and Schedule, and have a Due only with a Tick. Their Details are cut to 200
// bytes, and their Started is on the clock of their own machine.
func (r Record) Runs() []holdfast.RunInfo {
	neverRan := r.State != nil && r.LastRun.Token == 0
	if r.Kind != string(record.Once) || neverRan {
		return nil
	}
	runs := []holdfast.RunInfo{r.LastRun}
	if r.earlier == nil {
		return runs
	}
	for _, e := range *r.earlier {
		runs = append(runs, r.State.resolve(holdfast.RunInfo{
			Token: e.Token, Host: e.Host, Started: e.Started, Outcome: holdfast.Outcome(e.Outcome), Took: e.Ran, Details: e.Text,
			Tick: e.Tick, Due: e.Next, Attempt: e.Retries + 1,
		}))
	}
	return runs[:min(len(runs), record.MaxRuns)]
}

// Record returns the record with the given name, or ErrNotHeld if there is none. A latch that
// another library has set has none, because it cannot be told from any other number.
//
// A scheduled job's record has its last 20 runs, which are kept until 90 days after the next tick.
func (c Client) Record(ctx context.Context, name string) (Record, error) {
	found, err := c.findRecord(ctx, name)
	if err == nil && found.Kind == "" {
		err = lockerr.Matching(errors.New("it has no leader, no last run and no closed latch"), holdfast.ErrNotHeld)
	}
	return found, c.wrap(ctx, "look up", name, err)
}

func (c Client) findRecord(ctx context.Context, name string) (Record, error) {
	if err := c.engine().CheckName(name); err != nil {
		return Record{}, err
	}
	r, err := c.records().Find(ctx, name)
	var state *record.JobState
	mayBeJob := r.Kind == "" || r.Kind == record.Once
	if err == nil && mayBeJob {
		r.Name = name
		state, err = c.records().FindJob(ctx, name, 0)
	}
	if err != nil {
		return Record{}, err
	}
	group, err := c.records().FindGroup(ctx, state)
	if err != nil {
		return Record{}, err
	}
	return c.describeRecord(ctx, r, state, newJobGroup(group, time.Now()))
}

// Records returns all records, sorted by name. It may omit very recent ones. Options.Timeout
// limits each request.
func (c Client) Records(ctx context.Context) (all []Record, err error) {
	stored, err := c.records().List(ctx)
	stored, states, groupStates := record.SplitStates(stored)
	groups := make(map[string]*jobGroup, len(groupStates))
	for name, g := range groupStates {
		groups[name] = newJobGroup(g, time.Now())
	}
	for _, r := range stored {
		var group *jobGroup
		if state := states[r.Name]; state != nil {
			group = groups[state.Group]
		}
		found, err := c.describeRecord(ctx, r, states[r.Name], group)
		if err != nil {
			return nil, c.wrap(ctx, "list records", "", err)
		}
		if found.Kind != "" {
			all = append(all, found)
		}
	}
	return all, c.wrap(ctx, "list records", "", err)
}

// describeRecord returns the zero Record if r has nothing to show. The state and the group may be nil.
func (c Client) describeRecord(ctx context.Context, r record.Record, state *record.JobState, group *jobGroup) (Record, error) {
	if r.Kind == "" && state != nil {
		r.Kind = record.Once
	}
	found := Record{Name: r.Name, Kind: string(r.Kind), Count: int(r.Count), group: group}
	var err error
	switch r.Kind {
	case record.Election:
		r, _, err = c.records().ConfirmLeader(ctx, r)
		found.Leader = access.Of(c.Client).Leader(r)
	case record.Once:
		var hold driver.Holding
		r, hold, err = c.records().MarkInterrupted(ctx, r, 0)
		found.describeJob(r, access.Of(c.Client).RunInfo(r), state, time.Now())
		found.SilentSince = access.Of(c.Client).Holder(hold).SilentSince
	}
	isEmpty := r.Token == 0 && r.Count == 0 && found.State == nil
	if err != nil || isEmpty {
		return Record{}, err
	}
	return found, nil
}
