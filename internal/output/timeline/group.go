package timeline

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/count"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A Group is the replicas of "holdfast cron" that have one name.
type Group struct {
	Name     string
	Replicas []admin.Replica
	Live     int
	Differ   bool // the live replicas do not all have the same jobs

	ReloadRefused bool // by a live replica

	Paused bool // all its jobs are

	// Abandoned means that no replica is live, that no tick has run since, and that the group is not
	// Paused. A tick that has run shows that another program has taken over.
	Abandoned bool
}

// Groups returns the groups whose replicas are known, sorted by name. Give it all records, because
// a run or a pause of any job helps to decide whether its group is abandoned.
func Groups(records []admin.Record) []Group {
	byName := map[string]*Group{}
	for _, r := range records {
		if replicas := r.Replicas(); len(replicas) > 0 && byName[r.State.Group] == nil {
			byName[r.State.Group] = newGroup(r.State.Group, replicas)
		}
	}
	for _, r := range records {
		if g := byName[GroupName(r)]; g != nil && !r.State.Paused() {
			g.Paused, g.Abandoned = false, g.Live == 0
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

// GroupOf returns the job's group from a result of [Groups], or nil.
func GroupOf(r admin.Record, groups []Group) *Group {
	i, ok := slices.BinarySearchFunc(groups, GroupName(r), func(g Group, name string) int { return strings.Compare(g.Name, name) })
	if !ok {
		return nil
	}
	return &groups[i]
}

// IsAbandoned is like the field Abandoned, but g may be nil.
func (g *Group) IsAbandoned() bool { return g != nil && g.Abandoned }

// ReplicaStates are the results of [ReplicaState].
var ReplicaStates = []string{"live", "stopped", "lost"}

// ReplicaState returns "lost" for a replica that has fallen silent without stopping.
func ReplicaState(r admin.Replica) string {
	switch {
	case r.Live:
		return "live"
	case r.Stopped:
		return "stopped"
	}
	return "lost"
}

// Count returns the number of replicas in one of [ReplicaStates].
func (g *Group) Count(state string) int {
	return count.Func(g.Replicas, func(r admin.Replica) bool { return ReplicaState(r) == state })
}

// Summary counts the replicas, as in "2 live, 1 lost".
func (g *Group) Summary() string {
	var parts []string
	for _, state := range ReplicaStates {
		if n := g.Count(state); n > 0 {
			parts = append(parts, strconv.Itoa(n)+" "+state)
		}
	}
	return strings.Join(parts, ", ")
}

// LastSeen returns the latest sign of life of any replica.
func (g *Group) LastSeen() (last time.Time) {
	for _, r := range g.Replicas {
		last = clock.Later(last, r.Seen)
	}
	return last
}

// newGroup returns a group that is paused until one of its jobs shows otherwise.
func newGroup(name string, replicas []admin.Replica) *Group {
	g, crontabs := &Group{Name: name, Replicas: replicas, Paused: true}, map[string]bool{}
	for _, r := range replicas {
		if r.Live {
			g.Live++
			g.ReloadRefused = g.ReloadRefused || r.Refused
			crontabs[r.Crontab] = true
		}
	}
	g.Differ = len(crontabs) > 1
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
