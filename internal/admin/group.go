package admin

import (
	"time"

	"github.com/holdfast-go/holdfast/internal/record"
)

// A Replica is one "holdfast cron" of a group.
// Anyone who can write to the store controls its strings.
type Replica struct {
	record.Replica

	// A replica that is neither live nor stopped has been silent for two minutes.
	Live bool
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
		group.replicas = append(group.replicas, Replica{Replica: r, Live: r.IsLive(now)})
	}
	return group
}
