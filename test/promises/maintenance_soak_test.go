//go:build soak && unix

package promises

import (
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

const longestInterruption = defaultTTL / 3

// A planned change of master, or a restart that keeps its data, ends no lease, strands no lock and
// admits no second holder. The servers and the clients have their default settings.
func TestMaintenanceCostsNoLock(t *testing.T) {
	var group stores.Group
	var costs sync.Map
	list := slices.DeleteFunc(stores.Topologies(), func(s stores.Store) bool { return s.Has(stores.Encrypted | stores.Embedded) })
	processors := semaphore.NewWeighted(100 * int64(runtime.GOMAXPROCS(0)))
	for _, c := range maintenanceCells(t, list) {
		group.Run(t, c.String(), func(t *testing.T, started func()) {
			load := c.load() * 2 / 3 // These clients rest more than those of the recovery.
			servertest.Check(t, processors.Acquire(t.Context(), load))
			defer processors.Release(load)
			trial := c.Prepare(t, c.fault)
			started()
			costs.Store(c.String(), maintain(t, trial))
		})
	}
	group.Wait()
	t.Log("The slowest client's pause, and the number of calls that failed.\n" + cellTable(list, stores.Maintenance, &costs))
}

// maintenanceCells returns the longest operations first. A sample has all that involve replicas,
// and one of each store's two restarts.
func maintenanceCells(t *testing.T, list []stores.Store) []cell {
	of := func(operations ...stores.Fault) (cells []cell) {
		for _, operation := range operations {
			for _, store := range list {
				if store.Can(operation) {
					cells = append(cells, cell{store, operation})
				}
			}
		}
		return cells
	}
	restarts := sample.Cover(t.Name(), of(stores.Downtime, stores.CleanRestart), func(c cell) string { return c.Name })
	return append(of(stores.RollingRestart, stores.Switchover), restarts...)
}

// maintain runs the operation among working clients, and returns its cost.
func maintain(t *testing.T, trial stores.Trial) string {
	w := startWorkload(newSite(t, trial.Deployment))
	defer w.abort()
	// By then, renewals are due at all times, and a session has no more time to spare than an old one.
	time.Sleep(defaultTTL / 2)
	began := time.Now()
	trial.Inject()
	ended := time.Now()
	w.finish()

	w.ledger.checkExclusion(t, began)
	if took := ended.Sub(began); len(trial.Servers) == 1 && took >= longestInterruption {
		t.Skipf("inconclusive: the only server needed %v, which is more than the promise allows", took)
	}
	w.ledger.checkProgress(t, began, ended)
	pause, failed := w.ledger.cost(began)
	t.Logf("the operation took %v; %d leases; failed calls: %q", ended.Sub(began).Round(time.Millisecond), len(w.ledger.tenures), failed[:min(len(failed), 3)])
	cost := fmt.Sprintf("%.1f s, %d", pause.Seconds(), len(failed))
	if t.Failed() {
		return "**" + cost + "**"
	}
	return cost
}
