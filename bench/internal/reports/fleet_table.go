package reports

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/bench/internal/workloads"
)

// fleetColumns are the table "Many processes" of the page on performance. Their times add up to
// under a minute for each store.
var fleetColumns = []struct {
	title, key string
	cell       workloads.Cell
}{
	{"Mutex, 8 clients, grants/s", "rate", mutexCell(8, 4*time.Second)},
	{"40 clients", "rate", mutexCell(40, 5*time.Second)},
	{"80 clients", "rate", mutexCell(80, 7*time.Second)},
	{"Their p99 wait, ms", "p99", mutexCell(80, 7*time.Second)},
	{"Semaphore, 20 clients, % in use", "used", semaphoreCell(20, 200*time.Millisecond, 4*time.Second)},
	{"80 clients", "used", semaphoreCell(80, 200*time.Millisecond, 6*time.Second)},
	{"80 with turns of 2 s", "used", semaphoreCell(80, 2*time.Second, 10*time.Second)},
	{"Idle election, 80 clients, kB/s", "kB", workloads.Cell{
		Fleet: contestants.Fleet{Kind: contestants.FleetElection, Clients: 80}, WarmUp: 4 * time.Second, Duration: 4 * time.Second,
	}},
}

const fleetLegend = "Each client has one caller, which asks again as soon as it has released. " +
	"A turn under the mutex takes 5 ms, and one in twenty takes 200 ms, which allows at most 68 grants a second. " +
	"The semaphore has 10 permits, and turns of 200 ms unless stated. A wait with a + spanned the whole measurement.\n\n" +
	"The servers are 1 ms away, and the SQL servers have their default connection limits. " +
	"Each figure is from [one short run](../../bench/README.md#fleets) in which clients and servers shared a machine, so only large differences count.\n"

func mutexCell(clients int, d time.Duration) workloads.Cell {
	f := contestants.Fleet{Kind: contestants.FleetMutex, Clients: clients, Turn: 5 * time.Millisecond, Long: 40}
	return workloads.Cell{Fleet: f, WarmUp: d / 3, Duration: d}
}

func semaphoreCell(clients int, turn, d time.Duration) workloads.Cell {
	f := contestants.Fleet{Kind: contestants.FleetSemaphore, Clients: clients, Turn: turn}
	return workloads.Cell{Fleet: f, WarmUp: d / 3, Duration: d}
}

// FleetTablePlan returns the run that [Report.FleetTable] needs.
func FleetTablePlan(stores []workloads.Store) workloads.FleetPlan {
	var cells []workloads.Cell
	for _, column := range fleetColumns {
		cells = append(cells, column.cell)
	}
	return workloads.FleetPlan{Stores: stores, Cells: slices.Compact(cells), With: []string{"tree"}, Rounds: 1, Delay: time.Millisecond}
}

// FleetSuite returns the sections that show that run.
func FleetSuite() Suite {
	return Suite{sections: []section{
		{page: performancePage, name: "fleets", render: func(r Report, _ []workloads.Benchmark) string {
			return r.FleetTable(workloads.ComparedStores) + "\n" + fleetLegend
		}},
		{page: benchPage, name: "fleet run", render: func(r Report, _ []workloads.Benchmark) string { return r.environment() }},
	}}
}

// FleetTable returns the table in Markdown.
func (r Report) FleetTable(stores []workloads.Store) string {
	t := table{{"Store"}}
	for _, column := range fleetColumns {
		t[0] = append(t[0], column.title)
	}
	for _, s := range stores {
		line := []string{s.Title}
		for _, column := range fleetColumns {
			id := s.Name + "/" + column.cell.Name()
			text, rounds := r.cell(id, "Holdfast", column.key, 1), r.Rounds(id, "Holdfast")
			if column.key == "p99" {
				text += cutMark(rounds, column.cell)
			} else if n := failedCalls(rounds); n > 0 {
				text += fmt.Sprintf(" (failed calls: %d)", n)
			}
			line = append(line, text)
		}
		t = append(t, line)
	}
	return t.markdown()
}
