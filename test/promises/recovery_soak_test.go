//go:build soak && unix

package promises

import (
	"cmp"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9/logging"
	"golang.org/x/sync/semaphore"

	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A cell is one fault of one store.
type cell struct {
	stores.Store
	fault stores.Fault
}

func (c cell) String() string { return c.Name + "/" + string(c.fault) }

// load returns the percentage of a processor to set aside for the cell.
func (c cell) load() int64 {
	switch {
	case c.Has(stores.Conditional):
		return 80
	case c.Has(stores.Polling | stores.Elected):
		return 60
	case c.Has(stores.Discovered) && c.Has(stores.Encrypted):
		return 50
	case c.Has(stores.Discovered):
		return 33
	}
	return 28
}

// Each cell has servers of its own, and as many run at once as the processors allow.
func TestRecoveryOnServers(t *testing.T) {
	logging.Disable() // go-redis would log each dial of a killed server.
	var cells []cell
	for _, r := range stores.Topologies() {
		for _, fault := range stores.Outages {
			if r.Can(fault) {
				cells = append(cells, cell{r, fault})
			}
		}
	}
	var wg sync.WaitGroup
	var results sync.Map
	processors := semaphore.NewWeighted(100 * int64(runtime.GOMAXPROCS(0)))
	for _, c := range sample.Cover(t.Name(), cells, func(c cell) string { return c.Name }, func(c cell) string { return string(c.fault) }) {
		servertest.Check(t, processors.Acquire(t.Context(), c.load()))
		wg.Go(func() {
			defer processors.Release(c.load())
			t.Run(c.String(), func(t *testing.T) {
				result := "?"
				defer func() {
					if t.Failed() {
						result = "**" + result + "**"
					}
					results.Store(c.String(), result)
				}()
				result = everyClientRecovers(t, c.Prepare(t, c.fault)).String()
			})
		})
	}
	wg.Wait()
	t.Log("Seconds until the slowest client recovered, and the exemptions of any that are not counted.\n" +
		cellTable(stores.Topologies(), stores.Outages, &results))
}

func cellTable(list []stores.Store, faults []stores.Fault, results *sync.Map) string {
	var b strings.Builder
	b.WriteString("Failures are bold, and a dash marks a fault that does not apply.\n\n")
	b.WriteString("| store |")
	for _, fault := range faults {
		fmt.Fprintf(&b, " %s |", fault)
	}
	fmt.Fprintf(&b, "\n|%s\n", strings.Repeat(" --- |", len(faults)+1))
	for _, r := range list {
		fmt.Fprintf(&b, "| %s |", r.Name)
		for _, fault := range faults {
			result, _ := results.Load(cell{r, fault}.String())
			if !r.Can(fault) {
				result = "–"
			}
			fmt.Fprintf(&b, " %s |", cmp.Or[any](result, "not run"))
		}
		b.WriteString("\n")
	}
	return b.String()
}
