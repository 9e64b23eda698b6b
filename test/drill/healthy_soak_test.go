//go:build soak && unix

package drill

import (
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/drilltest"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
	_ "github.com/holdfast-go/holdfast/test/harness/stores/register"
)

// spread is the time after which a drill with the default TTL has renewals due at all times.
const spread = 10 * time.Second

func start(t *testing.T, d stores.Deployment, flags ...string) *drilltest.Drill {
	t.Helper()
	return drilltest.Start(t, servertest.Command(t), d.URL, flags...)
}

func unencrypted() []stores.Store {
	return slices.DeleteFunc(stores.Topologies(), func(s stores.Store) bool { return s.Has(stores.Encrypted) })
}

// inTurns runs subtests that mostly wait, a few for each processor at a time.
type inTurns struct {
	stores.Group
	slots chan struct{}
}

func newTurns() *inTurns { return &inTurns{slots: make(chan struct{}, 2*runtime.GOMAXPROCS(0))} }

func (g *inTurns) run(t *testing.T, name string, test func(t *testing.T, started func())) {
	g.Run(t, name, func(t *testing.T, started func()) {
		g.slots <- struct{}{}
		t.Cleanup(func() { <-g.slots })
		test(t, started)
	})
}

func wantNoFinding(t *testing.T, r drilltest.Result) {
	t.Helper()
	if r.HasFinding() || r.Leases == 0 {
		t.Errorf("want no finding, got %v", r)
	}
}

func TestTwoDrillsBesideBusyLoopsFindNothingAndLeaveNoLock(t *testing.T) {
	list := unencrypted()
	for batch := range slices.Chunk(list, (len(list)+2)/3) {
		var deployments []stores.Deployment
		t.Run(batch[0].Name+" and others", func(t *testing.T) {
			var drills []*drilltest.Drill
			for _, s := range batch {
				d := s.Start(t)
				deployments = append(deployments, d)
				drills = append(drills, start(t, d), start(t, d))
			}
			stopLoops := busyLoops(t, 2*runtime.GOMAXPROCS(0))
			time.Sleep(2 * spread)
			stopLoops()
			for i, d := range deployments {
				wantNoFinding(t, drills[2*i].End())
				wantNoFinding(t, drills[2*i+1].End())
				wantNoLock(t, d)
			}
		})
	}
}

func busyLoops(t *testing.T, n int) (stop func()) {
	var loops []*exec.Cmd
	stop = func() {
		for _, loop := range loops {
			_ = loop.Process.Kill()
			_ = loop.Wait()
		}
		loops = nil
	}
	t.Cleanup(stop)
	for range n {
		loop := exec.Command("sh", "-c", "while :; do :; done")
		servertest.Check(t, loop.Start())
		loops = append(loops, loop)
	}
	return stop
}

// wantNoLock lists the locks. Redis may not list recent ones, so another drill also takes fixed names twice.
func wantNoLock(t *testing.T, d stores.Deployment) {
	t.Helper()
	if left, err := d.Client(t, nil).Holders(t.Context()); len(left) > 0 || err != nil {
		t.Errorf("%s still has %+v, %v", d.Store.Name, left, err)
	}
	for range 2 {
		drill := start(t, d, "--name", "fixed")
		time.Sleep(time.Second)
		drill.End()
	}
}

func TestMaintenanceGivesNoFinding(t *testing.T) {
	type cell struct {
		stores.Store
		fault stores.Fault
	}
	of := func(operations ...stores.Fault) (cells []cell) {
		for _, operation := range operations {
			for _, s := range unencrypted() {
				if s.Can(operation) && !s.Has(stores.Embedded) {
					cells = append(cells, cell{s, operation})
				}
			}
		}
		return cells
	}
	restarts := sample.Cover(t.Name(), of(stores.Downtime, stores.CleanRestart), func(c cell) string { return c.Name })
	turns := newTurns()
	defer turns.Wait()
	for _, c := range append(of(stores.RollingRestart, stores.Switchover), restarts...) {
		turns.run(t, c.Name+"/"+string(c.fault), func(t *testing.T, started func()) {
			trial := c.Prepare(t, c.fault)
			drill := start(t, trial.Deployment)
			started()
			time.Sleep(spread)
			began := time.Now()
			trial.Inject()
			took := time.Since(began)
			r := drill.End()
			t.Logf("exit code %d, longest pause %.1f s", r.Code, r.LongestPause)
			if len(trial.Servers) == 1 && took >= spread && r.Code == 1 {
				t.Skipf("inconclusive: the only server needed %v, which is more than the promise allows", took)
			}
			wantNoFinding(t, r)
			if c.fault == stores.Downtime && r.Stalled < 1 && r.LongestPause < 2 {
				t.Errorf("the drill has missed the downtime: %v", r)
			}
		})
	}
}

func TestStoppedDrillNamesItsOwnPause(t *testing.T) {
	turns := newTurns()
	defer turns.Wait()
	for _, s := range stores.All() {
		turns.run(t, s.Name, func(t *testing.T, started func()) {
			drill := start(t, s.Start(t), "--ttl", "6s")
			started()
			time.Sleep(2 * time.Second)
			servertest.Check(t, drill.Cmd.Process.Signal(syscall.SIGSTOP))
			time.Sleep(9 * time.Second)
			servertest.Check(t, drill.Cmd.Process.Signal(syscall.SIGCONT))
			time.Sleep(10 * time.Second)
			r := drill.End()
			named := strings.Contains(strings.Join(r.Advice, " "), "The drill itself was suspended")
			if r.Code != 3 || r.Stalled < 8 || !named || r.LongestPause > 8 {
				t.Errorf("want the drill's own pause and no finding, got %v", r)
			}
		})
	}
}
