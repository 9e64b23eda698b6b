//go:build soak

package workloads

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func mutexFleet(clients int) Cell {
	f := contestants.Fleet{Kind: contestants.FleetMutex, Clients: clients, Turn: time.Millisecond}
	return Cell{Fleet: f, WarmUp: 200 * time.Millisecond, Duration: time.Second}
}

func TestFleetOfOneCostsTwoStatementsPerGrant(t *testing.T) {
	for _, s := range []Store{postgresStore, mysqlStore} {
		t.Run(s.Name, func(t *testing.T) {
			s.start(t) // skips the test if the server is missing
			p := FleetPlan{Stores: []Store{s}, Cells: []Cell{mutexFleet(1)}, With: FleetRoles, Rounds: 1, Others: 20}
			r := p.Run(t.Context(), func(*Results, Benchmark, Cell) {})
			servertest.Check(t, r.Failure())
			if len(r.Rows) != len(FleetRoles) {
				t.Errorf("got %+v, want a row for each of %v", r.Rows, FleetRoles)
			}
			for _, row := range r.Rows {
				if v := row.Values; math.Round(v["statements"]) != 2 || math.Round(v["requests"]) != 2 {
					t.Errorf("%s: got %v, want two statements and two requests", row.Contestant, v)
				}
			}
		})
	}
}

func TestFleetWithoutExclusionFails(t *testing.T) {
	w := Workload{Name: "fleet", measure: func(t *trial) Values { return new(FleetPlan).measure(t, mutexFleet(8)) }}
	err := runAlone(t, Benchmark{Store: sqliteStore, Workload: w}, contestants.Libraries("no lock")[0]).Failure()
	if err == nil || !strings.Contains(err.Error(), "too many holders") {
		t.Errorf("got %v, want too many holders", err)
	}
}
