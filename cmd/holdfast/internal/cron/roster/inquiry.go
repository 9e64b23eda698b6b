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

// An inquiry finds out whether a file has an [Edit] of a job that another live replica has.
type inquiry struct {
	store *jobstore.Store
	log   func(output.Event)
	group string
	self  string // this replica's ID
	inUse *table // its jobs so far; nil at the start

	sightings map[replicaKey]*sighting    // since the last outage
	states    map[string]*record.JobState // as last listed
	listedFor []string                    // the crontabs that were completely registered then
	replaced  map[string]string           // the job that each doubted one may be an edit of

	loggedOutage bool
}

// A sighting is a replica's entry as an inquiry has first read it.
type sighting struct {
	at     time.Time
	seen   time.Time // the entry's, on the clock of that replica
	logged bool
}

// A finding is the result of one look at the store.
type finding struct {
	doubted  []*crontab.Job // the jobs that need another look
	replicas []replicaKey   // all that were on record
}

// A replicaKey names a replica for as long as it has one crontab.
type replicaKey struct{ id, crontab string }

func keyOf(r record.Replica) replicaKey { return replicaKey{r.ID, r.Crontab} }

func (m *Member) newInquiry() *inquiry {
	return &inquiry{
		store: m.config.Store, log: m.config.Log, group: m.config.Group, self: m.id, inUse: m.table.Load(),
		sightings: map[replicaKey]*sighting{}, replaced: map[string]string{},
	}
}

// added returns the shared jobs without a name that this replica does not have yet.
func (q *inquiry) added(file []*crontab.Job) []*crontab.Job {
	return slices.DeleteFunc(slices.Clone(file), func(job *crontab.Job) bool {
		loaded := q.inUse != nil && q.inUse.byName[job.Name] != nil
		return job.Named || job.Each || loaded
	})
}

// look judges the added jobs of a file. Its error is an [*EditError], or an outage.
func (q *inquiry) look(ctx context.Context, file, added []*crontab.Job) (f finding, err error) {
	s, replicas, err := q.survey(ctx, crontab.Digest(file))
	if err != nil {
		clear(q.sightings)
		return f, err
	}
	f.replicas, added = replicas, s.unknown(added, time.Now())
	for _, r := range s.others {
		first := q.sightings[keyOf(r)]
		edits := s.edits(r, file, added)
		switch {
		case r.Loading && r.IsLive(time.Now()) && time.Since(first.at) < loadingTime:
			f.doubted = append(f.doubted, added...)
		case len(edits) == 0:
		case !r.Seen.Equal(first.seen) || runsHere(r):
			return f, newEditError(edits)
		case time.Since(first.at) < proofTime:
			for _, e := range edits {
				f.doubted, q.replaced[e.Job.Name] = append(f.doubted, e.Job), e.Old
			}
			q.logWait(first, edits[0])
		}
	}
	return f, nil
}

func (q *inquiry) logWait(first *sighting, e Edit) {
	if !first.logged {
		first.logged = true
		q.log(output.Event{
			Event: "checking", Name: e.Job.Name,
			Message: fmt.Sprintf("line %d may be an edit of %q; waiting up to %v to see whether the replica on host %q is live", e.Job.Line, e.Old, proofTime, e.host),
		})
	}
}

// survey also returns all replicas on record. It fails only in an outage, because the jobs need no
// right to these records.
func (q *inquiry) survey(ctx context.Context, digest string) (_ *survey, replicas []replicaKey, _ error) {
	s := &survey{group: q.group}
	g, err := q.store.Group(ctx, q.group)
	if g == nil || err != nil {
		return s, nil, outageOf(ctx, err)
	}
	var registered []string
	mustList := false
	for _, r := range g.Replicas {
		if r.ID == q.self || r.Stopped || hasEndedHere(r) {
			continue
		}
		if r.Crontab == digest && r.IsLive(time.Now()) { // Another replica with this file adds nothing.
			return &survey{group: q.group}, keysOf(g), nil
		}
		if q.sightings[keyOf(r)] == nil {
			q.sightings[keyOf(r)] = &sighting{at: time.Now(), seen: r.Seen}
		}
		s.others = append(s.others, r)
		if !r.Loading {
			registered = append(registered, r.Crontab)
		}
		mustList = mustList || !slices.Contains(q.listedFor, r.Crontab)
	}
	if mustList {
		states, err := q.store.States(ctx)
		if err := outageOf(ctx, err); err != nil {
			return nil, nil, err
		}
		q.states, q.listedFor = q.withOwnJobs(states), registered
	}
	s.states = q.states
	return s, keysOf(g), nil
}

func keysOf(g *record.GroupState) (all []replicaKey) {
	for _, r := range g.Replicas {
		all = append(all, keyOf(r))
	}
	return all
}

// withOwnJobs adds what this replica knows without the right to list: any other with its crontab has its jobs.
func (q *inquiry) withOwnJobs(states map[string]*record.JobState) map[string]*record.JobState {
	if states == nil {
		states = map[string]*record.JobState{}
	}
	if q.inUse == nil {
		return states
	}
	for name, job := range q.inUse.byName {
		if states[name] == nil {
			states[name] = &record.JobState{Schedule: job.Schedule.String(), Origin: record.Origin{Line: job.Line}}
		}
		states[name].Crontabs = append(states[name].Crontabs, q.inUse.Digest)
	}
	return states
}

// editsOwnJob reports whether a reload drops a job of this replica for one of the same program.
func (q *inquiry) editsOwnJob(file []*crontab.Job) bool {
	s := &survey{group: q.group, states: q.withOwnJobs(nil)}
	return len(s.edits(record.Replica{Crontab: q.inUse.Digest}, file, q.added(file))) > 0
}

// outageOf returns err if another try may succeed, and otherwise nil.
func outageOf(ctx context.Context, err error) error {
	if errors.Is(err, holdfast.ErrUnavailable) {
		return err
	}
	return ctx.Err()
}
