package workloads

import (
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

// The callers of one name are some processes with the same number of goroutines.
type callers struct{ processes, goroutines int }

var (
	inTwoProcesses = callers{2, 16}
	onePerProcess  = callers{8, 1}
)

var (
	// Turns hold one name for different times.
	Turns = []Workload{
		inTwoProcesses.turns("turn-0", "1 µs", time.Microsecond, 1),
		inTwoProcesses.turns("turn-1ms", "1 ms", time.Millisecond, 1),
		inTwoProcesses.turns("turn-20ms", "20 ms", 20*time.Millisecond, 2), // one turn for each caller takes 0.7 s
	}
	// Singles are like Turns, but every grant goes to another process.
	Singles = []Workload{
		onePerProcess.turns("single-1ms", "1 ms", time.Millisecond, 1),
		onePerProcess.turns("single-5ms", "5 ms", 5*time.Millisecond, 1),
	}
	workColumn = Column{"work", "mean work, ms"}
)

// turns is like contended, but each call has a deadline and works under the lock. A round is
// longer than usual by the factor stretch.
func (c callers) turns(name, length string, work, stretch time.Duration) Workload {
	turn := contestants.Turn{Work: work}
	return Workload{
		Name: name, Title: fmt.Sprint("Held for ", length), family: "turn",
		Columns: slices.Concat([]Column{{"rate", "grants/s"}, workColumn}, waitColumns, costColumns),
		warmUp:  func(t *trial) { t.warmUp(c.processes, t.turnRequest(c, turn)) },
		measure: func(t *trial) Values {
			_, v := t.takeTurns(c, turn, stretch*t.Duration)
			return v
		},
	}
}

// Sale reads and writes the stock of one item under a lock. Only Holdfast fences the commands.
var Sale = Workload{
	Name: "sale", Title: "Held for a GET and a SET",
	Columns: slices.Concat([]Column{{"rate", "sales/s"}, workColumn}, waitColumns, costColumns),
	warmUp: func(t *trial) {
		t.withData(func(rdb *redis.Client) { t.check(rdb.Set(t.ctx, stockKey, ampleStock, 0).Err()) })
		t.warmUp(inTwoProcesses.processes, t.turnRequest(inTwoProcesses, contestants.Turn{Stock: stockKey}))
		t.sell(inTwoProcesses.goroutines, 0) // there are more callers than that, so it sells out
	},
	measure: func(t *trial) Values { return t.sell(ampleStock, t.Duration) },
}

const (
	stockKey   = "stock:hat"
	ampleStock = 1_000_000_000
)

// sell runs a sale. It fails unless each call sold one item, for as long as there were any.
func (t *trial) sell(stock int, d time.Duration) (v Values) {
	t.withData(func(rdb *redis.Client) {
		t.check(rdb.Set(t.ctx, stockKey, stock, 0).Err())
		var total contestants.Reply
		total, v = t.takeTurns(inTwoProcesses, contestants.Turn{Stock: stockKey}, d)
		left, err := rdb.Get(t.ctx, stockKey).Int()
		t.check(err)
		if calls := len(total.Samples) - total.Stuck; total.Sold != min(calls, stock) || left != stock-total.Sold {
			t.Fatalf("%d calls sold %d of %d items, and %d are left", calls, total.Sold, stock, left)
		}
	})
	return v
}

func (t *trial) withData(f func(*redis.Client)) {
	rdb := redis.NewClient(&redis.Options{Addr: contestants.Hosts(t.url)[0]})
	defer rdb.Close()
	f(rdb)
}

func (t *trial) turnRequest(c callers, turn contestants.Turn) contestants.Request {
	r := t.oneName(c.goroutines)
	r.Turn = &turn
	return r
}

func (t *trial) takeTurns(c callers, turn contestants.Turn, d time.Duration) (contestants.Reply, Values) {
	total, v := t.contend(t.turnRequest(c, turn), d)
	v["work"] = millis(total.Worked) / float64(max(len(total.Samples)-total.Stuck, 1))
	return total, v
}
