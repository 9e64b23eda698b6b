package reports

import (
	"fmt"
	"io"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/bench/internal/workloads"
)

// The widths are fixed, because each line is printed as soon as it is measured.
const fleetLine = "%-10s %-9s %7v  %-17s %8s %8s %8s %10s %9s %9s %9s %6v %11s\n"

// PrintFleetHeader writes the titles of the columns of [Report.PrintCell].
func PrintFleetHeader(out io.Writer) {
	fmt.Fprintf(out, fleetLine, "store", "kind", "clients", "contestant", "grants/s", "p99, ms", "% in use",
		"statements", "requests", "kB", "logins", "failed", "tree ÷ this")
}

// PrintCell writes a line for each contestant.
func (r Report) PrintCell(out io.Writer, b workloads.Benchmark, c workloads.Cell) {
	for _, name := range contestants.NamesOf(b.Contestants) {
		rounds := r.Rounds(b.ID(), name)
		if len(rounds) == 0 {
			continue
		}
		median := func(key string) string { return r.cell(b.ID(), name, key, 1) }
		cost := func(key string) string {
			if c.Kind == contestants.FleetElection && median(key) != noValue {
				return median(key) + "/s"
			}
			return median(key)
		}
		fmt.Fprintf(out, fleetLine, b.Store.Name, c.Kind, c.Clients, name, median("rate"), median("p99")+cutMark(rounds, c), median("used"),
			cost("statements"), cost("requests"), cost("kB"), cost("logins"), failedCalls(rounds), r.pairedCell(b.ID(), "Holdfast", name, "rate"))
		for _, round := range rounds {
			if round.Problem != "" {
				fmt.Fprintf(out, "  round %d failed: %s\n", round.Round, round.Problem)
			}
		}
	}
}

// cutMark marks a p99 wait that spans a round, because a longer round might show a longer one.
func cutMark(rounds workloads.Rows, c workloads.Cell) string {
	if waits := rounds.Values("p99"); len(waits) > 0 && workloads.Median(waits) >= float64(c.Duration.Milliseconds()) {
		return "+"
	}
	return ""
}

// failedCalls is a sum, because a median would hide rare failures.
func failedCalls(rounds workloads.Rows) (sum int) {
	for _, n := range rounds.Values("failed") {
		sum += int(n)
	}
	return sum
}
