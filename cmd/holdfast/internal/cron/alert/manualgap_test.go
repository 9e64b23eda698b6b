package alert

import (
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

// A manual run has settled the tick of 14:00, after those of 12:00 and 13:00 were missed.
var gap = manualGap{first: hour(12), settled: holdfast.Tick{Previous: hour(13), Time: hour(14)}}

func TestGapBeforeAManualRunIsReportedOnce(t *testing.T) {
	for name, last := range map[string]int{"with the settled tick": 14, "without it": 13} {
		t.Run(name, func(t *testing.T) {
			inGroup(t, func(g *group) {
				g.replica("other").follow("job").ReportGap(gap.first, hour(last), "")
				g.tasks.Wait()
				if g.replica("late").follow("job").claimGap(gap) {
					g.Error("a replica has claimed a gap that another had reported")
				}

				if !g.replica("first").follow("another job").claimGap(gap) {
					g.Error("a replica could not claim a gap that nobody had reported")
				}
				g.replica("late").follow("another job").ReportGap(gap.first, hour(last), "")
				g.tasks.Wait()
				if len(g.calls) != 1 {
					g.Errorf("the hooks got %q, want no report of the claimed gap", g.calls)
				}
			})
		})
	}
}

func TestReplicaInDoubtLeavesTheGapBeforeAManualRun(t *testing.T) {
	inGroup(t, func(g *group) {
		a := g.replica("a")
		a.net.Partition(driver.ErrUnavailable)
		if a.follow("job").claimGap(gap) {
			g.Error("a replica has claimed a gap without the store")
		}
	})
}
