package workloads

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/bench/internal/delay"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Cell is a fleet and the time for which it runs in each round.
type Cell struct {
	contestants.Fleet
	WarmUp, Duration time.Duration
}

// Name is the name of the cell's workload.
func (c Cell) Name() string { return fmt.Sprint(c.Kind, "-", c.Clients, "-", c.Turn) }

// A FleetPlan describes a run of each cell on each store.
type FleetPlan struct {
	Stores []Store
	Cells  []Cell
	With   []string // some of FleetRoles
	Rounds int
	Delay  time.Duration // each way
	Room   bool          // SQL servers allow roomyLimit connections, instead of their default
	Others int           // the connections that an application holds on a SQL server

	releaseWorker string // its path, once it is built
}

// FleetRoles name the working tree, the latest release and the server's usual lock.
var FleetRoles = []string{"tree", "release", "peer"}

var usualLocks = map[string]string{
	"redis": "redislock", "redlock": "redsync", "postgres": "pg_advisory_lock", "mysql": "GET_LOCK",
	"zookeeper": "zk.Lock", "etcd": "concurrency.Mutex",
}

// contestants returns those of p.With that have the kind on the store.
func (p *FleetPlan) contestants(s Store, kind string) (all []contestants.Contestant) {
	plain := kind == contestants.FleetMutex || kind == contestants.FleetDistinct
	if s.Name == redlockStore.Name && !plain && kind != contestants.FleetElection {
		return nil
	}
	if slices.Contains(p.With, "tree") {
		all = contestants.Libraries("Holdfast")
	}
	if slices.Contains(p.With, "release") {
		all = append(all, contestants.LatestRelease)
	}
	hasPeer := usualLocks[s.Name] != "" && (plain || kind == contestants.FleetFair)
	if slices.Contains(p.With, "peer") && hasPeer {
		all = append(all, contestants.Libraries(usualLocks[s.Name])...)
	}
	return all
}

// Check returns an error if the plan does not suit its stores.
func (p *FleetPlan) Check() error {
	measurable := false
	for _, s := range p.Stores {
		if _, isSQL := sqlServers[s.Name]; p.Others > 0 && !isSQL {
			return errors.New("-others needs a SQL server; choose postgres or mysql with -store")
		}
		measurable = measurable || slices.ContainsFunc(p.Cells, func(c Cell) bool { return p.contestants(s, c.Kind) != nil })
	}
	if !measurable {
		return errors.New("nothing to measure; choose a kind that the store and a contestant have")
	}
	return nil
}

// Run measures until ctx ends, and calls done after each cell. A store's cells share its server.
func (p *FleetPlan) Run(ctx context.Context, done func(*Results, Benchmark, Cell)) *Results {
	r := &runner{Plan: Plan{Sizes: Sizes{ColdRounds: p.Rounds}, Progress: io.Discard}}
	for _, s := range p.Stores {
		if ctx.Err() != nil {
			break
		}
		stop, err := servertest.Run(func(tb testing.TB) {
			servers := p.start(tb, s)
			s.start = func(testing.TB) deployment { return servers }
			for _, c := range p.Cells {
				w := Workload{Name: c.Name(), measure: func(t *trial) Values { return p.measure(t, c) }}
				b := Benchmark{Store: s, Workload: w, Contestants: p.contestants(s, c.Kind)}
				r.runBenchmark(ctx, b)
				done(&r.results, b, c)
			}
		})
		stop()
		if err != nil {
			r.record(Benchmark{Store: s, Workload: Workload{Name: "fleet"}}, Row{Contestant: s.Title, Round: 1}, err)
		}
	}
	return &r.results
}

func (p *FleetPlan) start(tb testing.TB, s Store) deployment {
	server, isSQL := sqlServers[s.Name]
	if !isSQL {
		return s.start(tb)
	}
	limit := server.defaultLimit
	if p.Room {
		limit = roomyLimit
	}
	return server.start(tb, fmt.Sprint("max_connections=", limit))
}

// measure runs one round with new clients, so that no other contestant occupies connections.
func (p *FleetPlan) measure(t *trial, c Cell) Values {
	if t.contestant.Commit != "" {
		if p.releaseWorker == "" {
			p.releaseWorker = t.buildPresentWorker()
		}
		t.program = p.releaseWorker
	}
	counters := p.connect(t)
	w := t.startWorker(defaultTTL)
	defer w.kill() // closing a fleet can take longer than its round
	w.call(contestants.Request{Op: contestants.OpJoin, Fleet: &c.Fleet})

	start := time.Now().Add(c.WarmUp)
	w.send(contestants.Request{Op: contestants.OpFleet, Fleet: &c.Fleet, At: start.UnixNano(), Duration: c.Duration})
	t.sleep(time.Until(start))
	before := counters()
	// The counts end early, so that they leave out the departure of all waiters.
	t.sleep(time.Until(start.Add(c.Duration * 99 / 100)))
	after := counters()
	reply := w.receive()
	if reply.Overlaps > 0 {
		t.Fatalf("the lock had too many holders %d times", reply.Overlaps)
	}
	if len(reply.Failures) > 0 {
		fmt.Fprintf(os.Stderr, "bench: %s, %s: first failed call: %s\n", t.benchmark.ID(), t.contestant.Name, reply.Failures[0])
	}
	return c.figures(reply, before, after)
}

// A reading has the values of cumulative counters at one time.
type reading struct {
	counts Values
	at     time.Time
}

var loopbackAddress = regexp.MustCompile(`127\.0\.0\.1:\d+`)

// connect opens the application's connections, and routes the trial's URL through proxies.
// It returns a function that reads the counters.
func (p *FleetPlan) connect(t *trial) func() reading {
	var meter sqlMeter
	if server, isSQL := sqlServers[t.benchmark.Store.Name]; isSQL {
		meter = server.openMeter(t)
		server.occupy(t, meter, p.Others)
	}
	var traffic delay.Traffic
	direct := t.url
	t.url = loopbackAddress.ReplaceAllStringFunc(direct, func(addr string) string { return startCountingProxy(t, addr, p.Delay, &traffic) })
	return func() reading {
		r := reading{Values{}, time.Now()}
		if t.url != direct {
			r.counts["requests"] = float64(traffic.Requests.Load())
			r.counts["kB"] = float64(traffic.Bytes.Load()) / 1000
			r.counts["logins"] = float64(traffic.Connections.Load())
		}
		if meter != nil {
			r.counts["statements"] = float64(meter().statements)
		}
		return r
	}
}

// figures gives the costs per grant, or for an election per second.
func (c Cell) figures(reply contestants.Reply, before, after reading) Values {
	v := Values{
		"used":   100 * reply.Worked.Seconds() / c.Duration.Seconds() / float64(c.Permits()),
		"failed": float64(len(reply.Failures)),
	}
	divisor := 1.0
	if c.Kind != contestants.FleetElection {
		for _, n := range reply.Grants {
			v["rate"] += float64(n) / c.Duration.Seconds()
		}
		if len(reply.Samples) > 0 {
			v["p99"] = millis(Quantile(reply.Samples, 0.99))
		}
		divisor = v["rate"]
	}
	if divisor > 0 {
		for key, n := range after.counts {
			perSecond := (n - before.counts[key]) / after.at.Sub(before.at).Seconds()
			v[key] = perSecond / divisor
		}
	}
	return v
}
