//go:build soak && unix

package chaos

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

const tableHeader = `| Store | Fault | Grants | Hand-offs: direct, local | Shared reads, full semaphore | Leaders observed, wrongly | Overlaps | Inversions | Stale writes, reads | Lost updates | Unfenced: stale writes, reads, lost | Holder | Recovery | Free but unused |
| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | --- | ---: | ---: |`

// TestChaos runs each fault on each store, and prints the table of README.md. The soak runs a
// sample of the rows that has every store and every fault.
func TestChaos(t *testing.T) {
	chosen := faultedStores()
	var faultNames []string
	for _, s := range chosen {
		for _, f := range faultsOf(s) {
			faultNames = append(faultNames, f.name)
		}
	}
	faultNames = selected(t, "FAULT", faultNames)

	type row struct {
		store stores.Store
		fault fault
	}
	var rows []row
	for _, s := range chosen {
		for _, f := range faultsOf(s) {
			if slices.Contains(faultNames, f.name) {
				rows = append(rows, row{s, f})
			}
		}
	}
	rows = sample.Cover(t.Name(), rows, func(r row) string { return r.store.Name }, func(r row) string { return r.fault.name })

	fmt.Println(tableHeader)
	for _, r := range rows {
		s, f := r.store, r.fault
		t.Run(s.Name+"/"+f.name, func(t *testing.T) {
			cells := "did not finish"
			defer func() { fmt.Printf("| %s | %s | %s |\n", s.Name, f.name, cells) }()
			d := deploy(t, s, f.maxTTL())
			res := execute(t, d, f)
			cells = res.cells(d)
			for _, failure := range res.fenced.failures(f.allowed) {
				t.Error(failure)
			}
		})
	}
}

// selected returns the names in an environment variable, or all if it is empty.
func selected(t *testing.T, variable string, all []string) []string {
	if os.Getenv(variable) == "" {
		return all
	}
	names := strings.Split(os.Getenv(variable), ",")
	for _, name := range names {
		if !slices.Contains(all, name) {
			slices.Sort(all)
			t.Fatalf("unknown %s %q; choose from %s", variable, name, strings.Join(slices.Compact(all), ", "))
		}
	}
	return names
}

func countCell(n int, applies bool) string {
	if !applies {
		return "–"
	}
	return fmt.Sprint(n)
}

func (r result) cells(d *deployment) string {
	holder := "kept"
	if r.takenOver {
		holder = "replaced"
	}
	return fmt.Sprintf("%d | %s, %s | %s, %s | %d, %d | %d | %d | %d, %d | %d | %d, %d, %d | %s | %.1f s | %.1f s",
		r.grants, countCell(r.handoffs.direct, d.direct), countCell(r.handoffs.local, d.local),
		countCell(r.sharedReads, !d.mutexOnly), countCell(r.full, !d.mutexOnly),
		r.observations, len(r.fenced.regressions)+len(r.fenced.wrongValues),
		len(r.fenced.overlaps), len(r.fenced.inversions), len(r.fenced.staleWrites), len(r.fenced.staleReads), r.fenced.lostUpdates,
		len(r.control.staleWrites), len(r.control.staleReads), r.control.lostUpdates, holder, r.recovery.Seconds(), r.idle.Seconds())
}
