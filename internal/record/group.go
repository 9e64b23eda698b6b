package record

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/clock"
)

// GroupPrefix comes before the name of a cron group in that of its record.
const GroupPrefix = "holdfast:group:"

// ErrNoRuns matches the error for a store that cannot record runs.
var ErrNoRuns = errors.New("the store cannot record runs")

const (
	// BeatInterval is how often a replica gives a sign of life.
	BeatInterval = 30 * time.Second

	// MaxSilence is how long a replica counts as live after a sign of life.
	MaxSilence = 4 * BeatInterval

	// MaxReplicas and maxCrontabs keep a group within the size of a value.
	MaxReplicas, maxCrontabs = 80, 50

	// A group with more than manyReplicas has room for only fewCrontabs.
	manyReplicas, fewCrontabs = 64, 30

	lostRetention = time.Hour
)

// GroupState is the content of a record of the kind Group. Its methods that only read accept nil.
type GroupState struct {
	Replicas []Replica `json:"replicas,omitempty"`
	Crontabs []Crontab `json:"crontabs,omitempty"` // the latest loaded first

	// Changes grows when the replicas should look at their jobs' states again. It starts from the
	// clock, so that it also shows a loss of data.
	Changes int64 `json:"changes"`

	// Turn is when a replica last took one of the server's last connections.
	Turn time.Time `json:"turn,omitzero"`
}

// A Replica is one "holdfast cron".
type Replica struct {
	ID      string    `json:"id"`
	Host    string    `json:"host,omitempty"`
	PID     int       `json:"pid,omitempty"`
	Version string    `json:"version,omitempty"`
	Started time.Time `json:"started"` // on its own clock
	Seen    time.Time `json:"seen"`    // its last sign of life, likewise
	Crontab string    `json:"crontab"` // the Digest of the one that it has
	Jobs    int       `json:"jobs"`
	Each    int       `json:"each,omitempty"`    // those of Jobs that have --each
	Loading bool      `json:"loading,omitempty"` // some of its jobs' states may lack that digest
	Stopped bool      `json:"stopped,omitempty"`
	Refused bool      `json:"refused,omitempty"` // it has refused the latest version of its file
}

// A Crontab says when a list of jobs was last loaded, and when a replica last gave it up in each way.
type Crontab struct {
	Digest  string    `json:"digest"` // of the jobs' names, schedules and flags
	Loaded  time.Time `json:"loaded"`
	Dropped time.Time `json:"dropped,omitzero"` // in a reload
	Stopped time.Time `json:"stopped,omitzero"`
	Lost    time.Time `json:"lost,omitzero"` // only for the replicas that are no longer listed
}

// IsLive reports whether the replica still starts jobs. A sign of life from the future does not count,
// or a dead replica whose clock was ahead would stay live until that time.
func (r Replica) IsLive(now time.Time) bool { return !r.Stopped && now.Sub(r.Seen).Abs() <= MaxSilence }

func (r Replica) hasSharedJob() bool { return r.Jobs > r.Each }

// lostAt returns the latest time at which a silent replica may have died.
func (r Replica) lostAt() time.Time { return r.Seen.Add(BeatInterval) }

// Beat records a sign of life, and reports whether the group has room for the replica.
func (g *GroupState) Beat(self Replica, now time.Time) bool {
	self.Host, self.Version, self.Seen = Cut(self.Host, 64), Cut(self.Version, 48), now
	var before Replica
	if i := slices.IndexFunc(g.Replicas, func(r Replica) bool { return r.ID == self.ID }); i >= 0 {
		before, g.Replicas[i] = g.Replicas[i], self
	} else {
		g.Replicas = append(g.Replicas, self)
	}
	g.pruneReplicas(self.ID, now)
	if len(g.Replicas) > MaxReplicas {
		g.Replicas = g.Replicas[:MaxReplicas]
		return false
	}
	if before.Crontab != self.Crontab {
		g.leave(before.Crontab, now, func(c *Crontab) { c.Dropped = now })
		g.load(self.Crontab, now)
	}
	if self.Stopped && !before.Stopped {
		g.leave(self.Crontab, now, func(c *Crontab) { c.Stopped = now })
	}
	if len(g.Replicas) > manyReplicas {
		g.Crontabs = g.Crontabs[:min(len(g.Crontabs), fewCrontabs)]
	}
	return true
}

// pruneReplicas removes the others that have ended. A lost one stays for a while, for operators.
func (g *GroupState) pruneReplicas(self string, now time.Time) {
	crowded := len(g.Replicas) > MaxReplicas
	g.Replicas = slices.DeleteFunc(g.Replicas, func(r Replica) bool {
		switch {
		case r.ID == self || r.IsLive(now):
			return false
		case r.Stopped:
			return true
		case !crowded && now.Sub(r.Seen) < lostRetention:
			return false
		}
		if c := g.crontab(r.Crontab); c != nil {
			c.Lost = clock.Later(c.Lost, r.lostAt())
		}
		return true
	})
}

func (g *GroupState) load(digest string, now time.Time) {
	loaded := Crontab{Digest: digest}
	if c := g.crontab(digest); c != nil {
		loaded = *c
	}
	loaded.Loaded = now
	others := slices.DeleteFunc(g.Crontabs, func(c Crontab) bool { return c.Digest == digest })
	g.Crontabs = prepend(loaded, others, maxCrontabs)
}

func (g *GroupState) leave(digest string, now time.Time, note func(*Crontab)) {
	c := g.crontab(digest)
	if c == nil {
		return
	}
	note(c)
	if !g.InUse(digest, now) {
		g.Changes++
	}
}

func (g *GroupState) crontab(digest string) *Crontab {
	if i := slices.IndexFunc(g.Crontabs, func(c Crontab) bool { return c.Digest == digest }); i >= 0 {
		return &g.Crontabs[i]
	}
	return nil
}

func (g *GroupState) anyLive(now time.Time, match func(Replica) bool) bool {
	return g != nil && slices.ContainsFunc(g.Replicas, func(r Replica) bool { return r.IsLive(now) && match(r) })
}

// HasLiveReplica reports whether any replica is live.
func (g *GroupState) HasLiveReplica(now time.Time) bool {
	return g.anyLive(now, func(Replica) bool { return true })
}

// InUse reports whether a live replica has the crontab.
func (g *GroupState) InUse(digest string, now time.Time) bool {
	return g.anyLive(now, func(r Replica) bool { return r.Crontab == digest })
}

// LiveCrontabs returns the sorted digests that are in use.
func (g *GroupState) LiveCrontabs(now time.Time) (digests []string) {
	for _, r := range g.Replicas {
		if r.IsLive(now) {
			digests = append(digests, r.Crontab)
		}
	}
	slices.Sort(digests)
	return slices.Compact(digests)
}

// IsChanging reports whether a live replica is loading, or has another crontab than the others.
func (g *GroupState) IsChanging(now time.Time) bool {
	return g.isLoading(now) || g != nil && len(g.LiveCrontabs(now)) > 1
}

func (g *GroupState) isLoading(now time.Time) bool {
	return g.anyLive(now, func(r Replica) bool { return r.Loading })
}

// Has reports whether a live replica has the job.
func (g *GroupState) Has(job *JobState, now time.Time) bool {
	return g.anyLive(now, func(r Replica) bool { return slices.Contains(job.Crontabs, r.Crontab) })
}

// CanServe reports whether a live replica has the job, or is loading and may have it.
func (g *GroupState) CanServe(job *JobState, now time.Time) bool {
	return g.Has(job, now) || g.isLoading(now)
}

// Lacks reports whether replicas are live, and none of them can have the job.
func (g *GroupState) Lacks(job *JobState, now time.Time) bool {
	return g.HasLiveReplica(now) && !g.CanServe(job, now)
}

// AgreesOn reports whether the live replicas that have the job, of which there is at least one, all
// have the crontab that has registered its schedule.
func (g *GroupState) AgreesOn(job *JobState, now time.Time) bool {
	hasOther := func(r Replica) bool {
		return r.Crontab != job.Origin.Crontab && slices.Contains(job.Crontabs, r.Crontab)
	}
	return g.InUse(job.Origin.Crontab, now) && !g.anyLive(now, hasOther)
}

// HasRemoved reports whether the job has left the group on purpose, and has not run since. The
// last run is zero if there is none.
//
// That needs positive evidence, because a job that has merely lost its replicas must raise an alarm.
func (g *GroupState) HasRemoved(job *JobState, lastRun, now time.Time) bool {
	switch {
	case !g.HasLiveReplica(now) || g.Has(job, now):
		return false
	case !job.Removed.IsZero():
		return job.Removed.After(lastRun)
	case g.isLoading(now): // It may have the job.
		return false
	case !g.anyLive(now, Replica.hasSharedJob): // The file may have been emptied by accident.
		return false
	}
	all, known := g.history(job)
	// A lost replica may still have the job, unless another has loaded or run it since.
	doubt := !all.Lost.Before(clock.Later(lastRun, all.Loaded))
	switch {
	case !known || doubt:
		return false
	case lastRun.IsZero():
		return !all.Dropped.IsZero() || !all.Stopped.IsZero()
	}
	// A replica that stopped before the last reload had left the job to the others.
	return all.Dropped.After(lastRun) && all.Dropped.After(all.Stopped)
}

// history returns the latest times of all crontabs that have the job, which no live replica has.
func (g *GroupState) history(job *JobState) (all Crontab, known bool) {
	for _, digest := range job.Crontabs {
		c := g.crontab(digest)
		if c == nil {
			return all, false
		}
		all.Loaded, all.Dropped = clock.Later(all.Loaded, c.Loaded), clock.Later(all.Dropped, c.Dropped)
		all.Stopped, all.Lost = clock.Later(all.Stopped, c.Stopped), clock.Later(all.Lost, c.Lost)
	}
	for _, r := range g.Replicas {
		if !r.Stopped && slices.Contains(job.Crontabs, r.Crontab) {
			all.Lost = clock.Later(all.Lost, r.lostAt())
		}
	}
	return all, len(job.Crontabs) > 0
}
