package timeline

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A Group is the replicas of "holdfast cron" that have one name.
type Group struct {
	Name     string
	Replicas []holdfast.Replica
	Live     int
	Differ   bool // the live replicas do not all have the same jobs

	// Abandoned means that no replica is live, and that no tick has run since. One that has run
	// shows a daemon that is too old to be on record.
	Abandoned bool
}

// Groups returns the groups whose replicas are known, sorted by name. Give it all records, because
// a run of any job shows that its group is not abandoned.
func Groups(records []holdfast.Record) []Group {
	byName := map[string]*Group{}
	for _, r := range records {
		if replicas := r.Replicas(); len(replicas) > 0 && byName[r.State.Group] == nil {
			byName[r.State.Group] = newGroup(r.State.Group, replicas)
		}
	}
	for _, r := range records {
		for i := strings.LastIndexByte(r.Name, '/'); i > 0; i = strings.LastIndexByte(r.Name[:i], '/') {
			if g := byName[r.Name[:i]]; g != nil && g.Abandoned && r.LastRun.Tick.After(g.end()) {
				g.Abandoned = false
			}
			if r.State != nil && r.State.Group == r.Name[:i] { // It is no job of a group with a shorter name.
				break
			}
		}
	}
	var groups []Group
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		groups = append(groups, *byName[name])
	}
	return groups
}

func newGroup(name string, replicas []holdfast.Replica) *Group {
	g, crontabs := &Group{Name: name, Replicas: replicas}, map[string]bool{}
	for _, r := range replicas {
		if r.Live {
			g.Live++
			crontabs[r.Crontab] = true
		}
	}
	g.Differ, g.Abandoned = len(crontabs) > 1, g.Live == 0
	return g
}

// end returns the latest tick that a known replica may have started.
func (g *Group) end() (end time.Time) {
	for _, r := range g.Replicas {
		if r.Stopped {
			end = clock.Later(end, r.Seen)
		} else {
			end = clock.Later(end, r.Seen.Add(record.MaxSilence))
		}
	}
	return end
}
