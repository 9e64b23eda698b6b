package holdfast

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A Record describes an [Election] that has a leader, a [Once] that has run or is a known [Job], or
// a [Latch] that is closed. The lock of a leader or of a run in progress also appears as a [Holder].
type Record struct {
	Name    string
	Kind    string  // "election", "once" or "latch"
	Leader  Leader  // for an election
	LastRun RunInfo // for a Once; zero if no tick of a known Job has run
	Count   int     // for a latch

	// LastSuccess is when the latest successful run of a Once ended, on the clock of its
	// machine. It is zero if there is none on record.
	LastSuccess time.Time

	// Failed means that the latest run that has ended failed or was interrupted, or that the job
	// could not start since. It stays set while the next run is in progress.
	Failed      bool
	LastFailure RunInfo // zero if there is none on record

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

	// SilentSince is that of the [Holder] under whose lock LastRun is in progress, or else zero.
	SilentSince time.Time

	// Waiting is zero unless "holdfast cron" is still trying to start a tick, or to repeat it.
	Waiting WaitingTick

	// State is nil unless the job has one, and the client may read it.
	State *JobState

	earlier *[]record.EarlierRun // a pointer keeps Record comparable
	group   *jobGroup
}

// A WaitingTick is a tick that has needed an attempt for more than a few seconds.
type WaitingTick struct {
	Tick   time.Time
	Since  time.Time // on the clock of Host
	Host   string    // of the replica that recorded the wait first
	Reason string    // the obstacle at that time
}

// Runs returns up to 20 runs of a [Once], beginning with LastRun. The earlier ones lack PID,
// Period, Program and Schedule, and have a Due only with a Tick. Their Details are cut to 200
// bytes, and their Started is on the clock of their own machine.
func (r Record) Runs() []RunInfo {
	if r.Kind != string(record.Once) || r.State != nil && r.LastRun.Token == 0 {
		return nil
	}
	runs := []RunInfo{r.LastRun}
	if r.earlier == nil {
		return runs
	}
	for _, e := range *r.earlier {
		runs = append(runs, r.State.resolve(RunInfo{
			Token: e.Token, Host: e.Host, Started: e.Started, Outcome: Outcome(e.Outcome), Took: e.Ran, Details: e.Text,
			Tick: e.Tick, Due: e.Next, Attempt: e.Retries + 1,
		}))
	}
	return runs[:min(len(runs), record.MaxRuns)]
}

// Record returns the record with the given name, or [ErrNotHeld] if there is none. A latch that
// another library has set has none, because it cannot be told from any other number.
//
// A scheduled job's record has its last 20 runs, which are kept until 90 days after the next tick.
func (c *Client) Record(ctx context.Context, name string) (Record, error) {
	found, err := c.findRecord(ctx, name)
	if err == nil && found.Kind == "" {
		err = notHeldError("it has no leader, no last run and no closed latch")
	}
	return found, wrapContext(ctx, "look up", name, err)
}

func (c *Client) findRecord(ctx context.Context, name string) (Record, error) {
	if err := c.checkName(name); err != nil {
		return Record{}, err
	}
	r, err := c.records.Find(ctx, name)
	var state *record.JobState
	if err == nil && (r.Kind == "" || r.Kind == record.Once) {
		r.Name = name
		state, err = c.Job(name).lookUp(ctx, 0)
	}
	if err != nil {
		return Record{}, err
	}
	group, err := c.findGroup(ctx, state)
	if err != nil {
		return Record{}, err
	}
	return c.describeRecord(ctx, r, state, group)
}

// Records returns all records, sorted by name. It may omit very recent ones. Options.Timeout
// limits each request.
func (c *Client) Records(ctx context.Context) ([]Record, error) {
	all, err := c.listRecords(ctx)
	return all, wrapContext(ctx, "list records", "", err)
}

func (c *Client) listRecords(ctx context.Context) (all []Record, err error) {
	if err := c.checkOpened(); err != nil {
		return nil, err
	}
	stored, err := c.records.List(ctx)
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
			return nil, err
		}
		if found.Kind != "" {
			all = append(all, found)
		}
	}
	return all, err
}

// describeRecord returns the zero Record if r has nothing to show. The state and the group may be nil.
func (c *Client) describeRecord(ctx context.Context, r record.Record, state *record.JobState, group *jobGroup) (Record, error) {
	if r.Kind == "" && state != nil {
		r.Kind = record.Once
	}
	found := Record{Name: r.Name, Kind: string(r.Kind), Count: int(r.Count), group: group}
	var err error
	switch r.Kind {
	case record.Election:
		r, _, err = c.confirmLeader(ctx, r)
		found.Leader = c.newLeader(r)
	case record.Once:
		var hold driver.Holding
		r, hold, err = c.markInterrupted(ctx, r, 0)
		found.describeJob(r, state, time.Now())
		found.SilentSince = silentSince(hold)
	}
	if err != nil || r.Token == 0 && r.Count == 0 && found.State == nil {
		return Record{}, err
	}
	return found, nil
}

// markInterrupted returns r or its successor. It sets the outcome of a run that has reported
// none and no longer holds the lock. Of a run in progress, it also returns the hold.
func (c *Client) markInterrupted(ctx context.Context, r record.Record, patience time.Duration) (record.Record, driver.Holding, error) {
	if r.Token == 0 || r.Outcome != "" {
		return r, driver.Holding{}, nil
	}
	hold, held, err := c.holdOf(ctx, r, patience)
	if held || err != nil {
		return r, hold, err
	}
	// The run may have ended in order since r was read.
	latest, err := c.records.Get(ctx, r.Name, patience)
	if err == nil && latest.Version == r.Version {
		latest.Outcome = record.Interrupted
	}
	return latest, hold, err
}

// holdOf returns the hold of the leader or the run in r, if it still exists.
func (c *Client) holdOf(ctx context.Context, r record.Record, patience time.Duration) (h driver.Holding, held bool, err error) {
	if r.Token == 0 {
		return h, false, nil
	}
	holds, err := c.holdsOf(ctx, r.Name, patience)
	for _, h := range holds {
		if h.Token == r.Token {
			return h, true, nil
		}
	}
	return h, false, err
}

// confirmHold asks the store whether it still has the hold. It compares owners, because tokens can
// repeat after a loss of data.
func (c *Client) confirmHold(ctx context.Context, h *engine.Handle, patience time.Duration) (bool, error) {
	own := h.Record()
	holds, err := c.holdsOf(ctx, own.Name, patience)
	return slices.ContainsFunc(holds, func(x driver.Holding) bool { return x.Owner == own.Owner && !x.Unsure }), err
}

// holdsOf returns the holds of the named lock.
func (c *Client) holdsOf(ctx context.Context, name string, patience time.Duration) ([]driver.Holding, error) {
	return engine.Read(ctx, c.engine, patience, func(ctx context.Context) ([]driver.Holding, error) {
		return c.store.Inspect(ctx, name)
	})
}

// checkRecordCall returns an error unless the store can keep a record of that kind and name.
func (c *Client) checkRecordCall(name string, kind record.Kind) error {
	if err := c.checkName(name); err != nil {
		return err
	}
	_, hasValues := c.store.(driver.ValueStore)
	switch {
	case c.records.Supports(kind):
		return nil
	case !hasValues && c.profile.Values != driver.NoValues:
		return lockerr.Invalid("the store's profile has values, but %T lacks a method of driver.ValueStore", c.store)
	case kind == record.Election:
		return c.unsupported("elections")
	case kind == record.Once:
		return c.unsupported("scheduled jobs or runs per period")
	}
	return c.unsupported("latches")
}

// checkWithRecord validates a mutex that has a record of the given kind.
func (m *Mutex) checkWithRecord(ctx context.Context, kind record.Kind) error {
	if err := m.client.checkRecordCall(m.name, kind); err != nil {
		return err
	}
	_, err := m.holdConfig()
	return cmp.Or(err, m.client.checkActive(ctx))
}

// isStoreError reports whether err includes a failure of the store.
func isStoreError(err error) bool {
	_, fromStore := errors.AsType[*lockerr.StoreError](err)
	return fromStore || errors.Is(err, ErrUnavailable)
}
