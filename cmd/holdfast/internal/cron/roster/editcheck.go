package roster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/jobstore"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	// proofTime is how long a replica gets to give a sign of life, while the store is reachable. Its
	// entry proves nothing: a killed replica leaves one, and an outage makes that of a live one look old.
	proofTime = record.BeatInterval + 15*time.Second

	// loadingTime is how long a replica that is loading gets to register its jobs.
	loadingTime = 15 * time.Second
)

// An editCheck finds out whether a file has an [Edit] of a job that another live replica has.
type editCheck struct {
	store *jobstore.Store
	log   func(output.Event)
	group string
	self  string // this replica's ID
	inUse *table // its jobs so far; nil at the start

	firstSeen map[replicaKey]*firstSeen   // since the last outage
	states    map[string]*record.JobState // as last listed
	listedFor []string                    // the crontabs that were completely registered then
	replaced  map[string]string           // the job that each doubted one may be an edit of

	loggedOutage bool
}

// A firstSeen is a replica's entry as an editCheck has first read it.
type firstSeen struct {
	at     time.Time
	seen   time.Time // the entry's, on the clock of that replica
	logged bool
}

// A finding is the result of one check of the store.
type finding struct {
	doubted  []*crontab.Job // the jobs that need another check
	replicas []replicaKey   // all that were on record
}

// A replicaKey names a replica for as long as it has one crontab.
type replicaKey struct{ id, crontab string }

func keyOf(r record.Replica) replicaKey { return replicaKey{r.ID, r.Crontab} }

func (m *Member) newEditCheck() *editCheck {
	return &editCheck{
		store: m.config.Store, log: m.config.Log, group: m.config.Group, self: m.id, inUse: m.table.Load(),
		firstSeen: map[replicaKey]*firstSeen{}, replaced: map[string]string{},
	}
}

// added returns the shared jobs without a name that this replica does not have yet.
func (c *editCheck) added(file []*crontab.Job) []*crontab.Job {
	return slices.DeleteFunc(slices.Clone(file), func(job *crontab.Job) bool {
		loaded := c.inUse != nil && c.inUse.byName[job.Name] != nil
		return job.Named || job.Each || loaded
	})
}

// run judges the added jobs of a file. Its error is an [*EditError], or an outage.
func (c *editCheck) run(ctx context.Context, file, added []*crontab.Job) (f finding, err error) {
	s, replicas, err := c.survey(ctx, crontab.Digest(file))
	if err != nil {
		clear(c.firstSeen)
		return f, err
	}
	f.replicas, added = replicas, s.unknown(added, time.Now())
	for _, r := range s.others {
		first := c.firstSeen[keyOf(r)]
		edits := s.edits(r, file, added)
		switch {
		case r.Loading && r.IsLive(time.Now()) && time.Since(first.at) < loadingTime:
			f.doubted = append(f.doubted, added...)
		case len(edits) == 0:
		case !r.Seen.Equal(first.seen) || runsHere(r):
			return f, newEditError(edits)
		case time.Since(first.at) < proofTime:
			for _, e := range edits {
				f.doubted, c.replaced[e.Job.Name] = append(f.doubted, e.Job), e.Old
			}
			c.logWait(first, edits[0])
		}
	}
	return f, nil
}

func (c *editCheck) logWait(first *firstSeen, e Edit) {
	if !first.logged {
		first.logged = true
		c.log(output.Event{
			Event: "checking", Name: e.Job.Name,
			Message: fmt.Sprintf("line %d may be an edit of %q; waiting up to %v to see whether the replica on host %q is live", e.Job.Line, e.Old, proofTime, e.host),
		})
	}
}

// survey also returns all replicas on record. It fails only in an outage, because the jobs need no
// right to these records.
func (c *editCheck) survey(ctx context.Context, digest string) (_ *survey, replicas []replicaKey, _ error) {
	s := &survey{group: c.group}
	g, err := c.store.Group(ctx, c.group)
	if g == nil || err != nil {
		return s, nil, outageOf(ctx, err)
	}
	for _, r := range g.Replicas {
		replicas = append(replicas, keyOf(r))
	}
	var registered []string
	mustList := false
	for _, r := range g.Replicas {
		if r.ID == c.self || r.Stopped || hasEndedHere(r) {
			continue
		}
		if r.Crontab == digest && r.IsLive(time.Now()) { // Another replica with this file adds nothing.
			return &survey{group: c.group}, replicas, nil
		}
		if c.firstSeen[keyOf(r)] == nil {
			c.firstSeen[keyOf(r)] = &firstSeen{at: time.Now(), seen: r.Seen}
		}
		s.others = append(s.others, r)
		if !r.Loading {
			registered = append(registered, r.Crontab)
		}
		mustList = mustList || !slices.Contains(c.listedFor, r.Crontab)
	}
	if mustList {
		states, err := c.store.States(ctx)
		if err := outageOf(ctx, err); err != nil {
			return nil, nil, err
		}
		c.states, c.listedFor = c.withOwnJobs(states), registered
	}
	s.states = c.states
	return s, replicas, nil
}

// withOwnJobs adds what this replica knows without the right to list: any other with its crontab has its jobs.
func (c *editCheck) withOwnJobs(states map[string]*record.JobState) map[string]*record.JobState {
	if states == nil {
		states = map[string]*record.JobState{}
	}
	if c.inUse == nil {
		return states
	}
	for name, job := range c.inUse.byName {
		if states[name] == nil {
			states[name] = &record.JobState{Schedule: job.Schedule.String(), Origin: record.Origin{Line: job.Line}}
		}
		states[name].Crontabs = append(states[name].Crontabs, c.inUse.Digest)
	}
	return states
}

// editsOwnJob reports whether a reload drops a job of this replica for one of the same program.
func (c *editCheck) editsOwnJob(file []*crontab.Job) bool {
	s := &survey{group: c.group, states: c.withOwnJobs(nil)}
	return len(s.edits(record.Replica{Crontab: c.inUse.Digest}, file, c.added(file))) > 0
}

// outageOf returns err if another try may succeed, and otherwise nil.
func outageOf(ctx context.Context, err error) error {
	if errors.Is(err, holdfast.ErrUnavailable) {
		return err
	}
	return ctx.Err()
}
