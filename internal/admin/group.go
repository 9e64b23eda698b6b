package admin

import (
	"time"

	"github.com/holdfast-go/holdfast/internal/record"
)

// A Replica is one "holdfast cron" of a group.
// Anyone who can write to the store controls its strings.
type Replica struct {
	Host    string
	PID     int
	Version string
	Started time.Time // on its own clock
	Seen    time.Time // its last sign of life, likewise
	Jobs    int

	// Crontab is the same for the replicas whose jobs have the same names, schedules and flags.
	Crontab string

	// A replica that is neither live nor stopped has been silent for two minutes.
	Live, Stopped bool

	// ReloadRefused means that it keeps an earlier crontab, because the file has errors or looks
	// damaged.
	ReloadRefused bool
}

// Replicas returns the replicas of the job's group, in the order in which they joined it. It includes
// those that were lost in the last hour and, if none is live, the last ones. Do not change the slice.
func (r Record) Replicas() []Replica {
	if r.group == nil {
		return nil
	}
	return r.group.replicas
}

// A jobGroup is a group as it was read. All of its jobs share it.
type jobGroup struct {
	*record.GroupState
	replicas []Replica
}

// newJobGroup returns nil if g is nil.
func newJobGroup(g *record.GroupState, now time.Time) *jobGroup {
	if g == nil {
		return nil
	}
	group := &jobGroup{GroupState: g}
	for _, r := range g.Replicas {
		group.replicas = append(group.replicas, Replica{
			Host: r.Host, PID: r.PID, Version: r.Version, Started: r.Started, Seen: r.Seen, Jobs: r.Jobs, Crontab: r.Crontab,
			Live: r.IsLive(now), Stopped: r.Stopped, ReloadRefused: r.Refused,
		})
	}
	return group
}
