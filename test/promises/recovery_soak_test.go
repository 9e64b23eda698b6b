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

	"github.com/holdfast-go/holdfast/test/testutil/sample"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
)

var faultNames = []string{stall, longStall, cut, refusal, restart, emptyRestart, planned, unplanned}

// A cell is one fault of one store.
type cell struct {
	recoveryRow
	fault string
}

func (c cell) String() string { return c.name + "/" + c.fault }

// Each cell has servers of its own, and as many run at once as the processors allow.
func TestRecoveryOnServers(t *testing.T) {
	logging.Disable() // go-redis would log each dial of a killed server.
	var names []string
	var cells []cell
	for _, r := range recoveryRows() {
		names = append(names, r.name)
		for _, fault := range faultNames {
			if r.faults[fault] != nil {
				cells = append(cells, cell{r, fault})
			}
		}
	}
	stores.CheckCovered(t, names, nil)
	var wg sync.WaitGroup
	var results sync.Map
	processors := semaphore.NewWeighted(100 * int64(runtime.GOMAXPROCS(0)))
	for _, c := range sample.Cover(t.Name(), cells, func(c cell) string { return c.name }, func(c cell) string { return c.fault }) {
		servertest.Check(t, processors.Acquire(t.Context(), c.load))
		wg.Go(func() {
			defer processors.Release(c.load)
			t.Run(c.String(), func(t *testing.T) {
				result := "?"
				defer func() {
					if t.Failed() {
						result = "**" + result + "**"
					}
					results.Store(c.String(), result)
				}()
				result = c.run(t).String()
			})
		})
	}
	wg.Wait()
	t.Log(recoveryTable(&results))
}

func (c cell) run(t *testing.T) verdict {
	tr := c.faults[c.fault](t)
	tr.redis, tr.racing, tr.scarce = c.like.Name == "redis", c.like.Has(stores.Polling), c.like.Has(stores.Conditional)
	quorum := c.like.Has(stores.Quorum)
	return everyClientRecovers(&site{T: t, mutexOnly: quorum, noQueue: quorum}, tr)
}

func recoveryTable(results *sync.Map) string {
	var b strings.Builder
	b.WriteString("Seconds until the slowest client recovered, and the excuses of any that are not counted.\n")
	b.WriteString("Failures are bold, and a dash marks a fault that does not apply.\n\n")
	fmt.Fprintf(&b, "| store | %s |\n|%s\n", strings.Join(faultNames, " | "), strings.Repeat(" --- |", len(faultNames)+1))
	for _, r := range recoveryRows() {
		fmt.Fprintf(&b, "| %s |", r.name)
		for _, fault := range faultNames {
			result, _ := results.Load(cell{r, fault}.String())
			if r.faults[fault] == nil {
				result = "–"
			}
			fmt.Fprintf(&b, " %s |", cmp.Or[any](result, "not run"))
		}
		b.WriteString("\n")
	}
	return b.String()
}
