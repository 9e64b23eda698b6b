package output

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// ReplicaList returns a table with a row for each replica of the groups.
func ReplicaList(groups []timeline.Group, width int) string {
	rows := [][]string{{"GROUP", "STATE", "HOST", "PID", "VERSION", "SEEN", "JOBS", "DIGEST"}}
	for _, g := range groups {
		for _, r := range g.Replicas {
			rows = append(rows, []string{
				quoteField(g.Name), timeline.ReplicaState(r), quoteCell(r.Host), formatInt(r.PID), quoteCell(r.Version),
				duration.Brief(time.Since(r.Seen)), strconv.Itoa(r.Jobs), quoteCell(r.Crontab),
			})
		}
	}
	return align(rows, width)
}

// GroupProblem returns a sentence about what is wrong with a group's replicas, or "".
func GroupProblem(g timeline.Group) string {
	switch {
	case g.Abandoned:
		return fmt.Sprintf("group %q has no live replica, and the last was seen %s ago; start one or, if the group is retired, use holdfast jobs --forget %q",
			g.Name, duration.Brief(time.Since(g.LastSeen())), g.Name+"/*")
	case g.ReloadRefused:
		i := slices.IndexFunc(g.Replicas, func(r admin.Replica) bool { return r.Live && r.Refused })
		return fmt.Sprintf("the replica of group %q on %s has refused its changed crontab, and keeps the previous one; repair the file before a restart, as its log says",
			g.Name, quoteCell(g.Replicas[i].Host))
	case g.Differ:
		return fmt.Sprintf("the replicas of group %q have different jobs; give them the same crontab, unless a rollout is under way", g.Name)
	}
	return ""
}
