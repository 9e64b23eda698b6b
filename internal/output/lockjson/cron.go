package lockjson

import (
	"time"

	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// An Origin says where "holdfast cron" has found a job.
type Origin struct {
	Group string `json:"group,omitempty"`
	File  string `json:"file,omitempty"`
	Line  int    `json:"line,omitempty"`
}

// A WaitingTick is a [record.Wait].
type WaitingTick struct {
	Tick   time.Time `json:"tick"`
	Since  time.Time `json:"since"`
	Host   string    `json:"host,omitempty"`
	Reason string    `json:"reason,omitempty"`
}

// A CronGroup is a [timeline.Group].
type CronGroup struct {
	Name          string    `json:"name"`
	Live          int       `json:"live"`
	Differ        bool      `json:"jobs_differ,omitempty"`
	Abandoned     bool      `json:"abandoned,omitempty"`
	ReloadRefused bool      `json:"reload_refused,omitempty"`
	Replicas      []Replica `json:"replicas"`
}

// A Replica is a [admin.Replica].
type Replica struct {
	State   string    `json:"state"`
	Host    string    `json:"host,omitempty"`
	PID     int       `json:"pid,omitempty"`
	Version string    `json:"version,omitempty"`
	Started time.Time `json:"started,omitzero"`
	Seen    time.Time `json:"seen,omitzero"`
	Jobs    int       `json:"jobs"`
	Digest  string    `json:"digest"`

	ReloadRefused bool `json:"reload_refused,omitempty"`
}

// NewCronGroups converts groups. The result is not nil.
func NewCronGroups(groups []timeline.Group) []CronGroup {
	all := []CronGroup{}
	for _, g := range groups {
		group := CronGroup{Name: g.Name, Live: g.Live, Differ: g.Differ, Abandoned: g.Abandoned, ReloadRefused: g.ReloadRefused}
		for _, r := range g.Replicas {
			group.Replicas = append(group.Replicas, Replica{
				State: timeline.ReplicaState(r), Host: r.Host, PID: r.PID, Version: r.Version,
				Started: Time(r.Started), Seen: Time(r.Seen), Jobs: r.Jobs, Digest: r.Crontab, ReloadRefused: r.Refused,
			})
		}
		all = append(all, group)
	}
	return all
}
