// Agent compares the Python and Node clients with redis-py and node-redlock, on a Redis that is
// 1 ms away in each direction. It also measures the start and the memory of a private agent. It
// needs Linux, redis-server, Python and Node, and runs from the folder bench.
//
// A worker reads lines of the form "LIBRARY STYLE CALLERS SECONDS HOLD", where LIBRARY is own or
// peer, and STYLE is threads or tasks. Each caller locks and unlocks a name of its own for that
// long and at least once. Then the worker prints a line with the time of each cycle. If HOLD is not
// 0, it keeps each lock for that long, and prints the waits. "many tasks COUNT 0 HOLD" makes the
// Python worker hold that many leases at once, and its "peer@0.005" polls at that interval.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/delay"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const setup = `make -s build
scripts/clients.sh python
npm ci --prefix interop/drivers/node --ignore-scripts --loglevel=error >/dev/null`

var (
	rounds  = flag.Int("rounds", 11, "number of rounds for each rate")
	latency = flag.Duration("delay", time.Millisecond, "delay of the network in each direction; the targets are for the default")
)

// A load is a number of callers in one process, with the least ratio of the rates that is wanted.
type load struct {
	style   string
	callers int
	target  float64
}

type language struct {
	name, peer string
	command    []string
	loads      []load // The first has one caller.
	// pollIntervals are those that the peer tries on a busy name, in seconds.
	pollIntervals []string
}

var (
	python = language{"Python", "redis-py", []string{"build/venv/bin/python", "bench/agent/worker.py"}, []load{
		{"threads", 1, 0.8}, {"threads", 64, 1}, {"tasks", 1, 0.8}, {"tasks", 64, 0.95}, {"tasks", 640, 0},
	}, []string{"0", "0.001", "0.005"}}
	node = language{"Node", "node-redlock", []string{"node", "bench/agent/worker.cjs"}, []load{
		{"tasks", 1, 0.75}, {"tasks", 64, 0.3}, {"tasks", 640, 0},
	}, nil}
)

func main() {
	flag.Parse()
	stop, err := servertest.Run(func(tb testing.TB) {
		cmd := exec.Command("sh", "-ec", setup)
		cmd.Dir, cmd.Stdout, cmd.Stderr = "..", os.Stderr, os.Stderr
		servertest.Check(tb, cmd.Run())
		url := startRedis(tb)
		for _, l := range []language{python, node} {
			l.compareRates(tb, url)
			l.compareProcesses(tb, url)
		}
		w := python.start(tb, url)
		defer w.stop()
		for _, leases := range []int{1_000, 10_000} {
			ask(fmt.Sprint("many tasks ", leases, " 0 6"), w)
			fmt.Printf("peak memory of an agent with %d leases: %.0f MB\n", leases, w.agentMemory("status", "VmHWM"))
		}
	})
	if stop(); err != nil {
		log.Fatal(err)
	}
}

func startRedis(tb testing.TB) (url string) {
	addr := redistest.Start(tb, redistest.Spec{}).Addr()
	time.Sleep(3 * time.Second) // A new server grants nothing at first, and the peers would refuse restart_pause.
	if *latency == 0 {
		return "redis://" + addr
	}
	addr, stop, err := delay.Proxy(addr, *latency)
	servertest.Check(tb, err)
	tb.Cleanup(func() { servertest.Check(tb, stop()) })
	return "redis://" + addr
}

func (l language) start(tb testing.TB, url string) *worker {
	return startWorker(tb, append(slices.Clip(l.command), url))
}

// compare lets the libraries take turns, and returns their medians and that of the rounds' ratios.
func compare(rounds int, sample func(library string) float64) (own, peer, ratio float64) {
	var owns, peers, ratios []float64
	for i := range rounds {
		owns, peers = append(owns, sample("own")), append(peers, sample("peer"))
		ratios = append(ratios, owns[i]/peers[i])
	}
	return quantile(owns, 0.5), quantile(peers, 0.5), quantile(ratios, 0.5)
}

func (l language) compareRates(tb testing.TB, url string) {
	// In one process, the peer would pay for the hooks that Node's AsyncLocalStorage puts on each promise.
	workers := map[string]*worker{"own": l.start(tb, url), "peer": l.start(tb, url)}
	defer workers["own"].stop()
	defer workers["peer"].stop()
	for _, load := range l.loads {
		rate := func(library string) float64 {
			var total float64
			cycles := ask(fmt.Sprint(library, " ", load.style, " ", load.callers, " 1 0"), workers[library])
			for _, ms := range cycles {
				total += ms / 1000
			}
			return float64(load.callers*len(cycles)) / total
		}
		compare(1, rate) // This opens the connections, and Node compiles its code.
		own, peer, ratio := compare(*rounds, rate)
		fmt.Printf("%s, %d × %s: %.0f cycles/s, %s %.0f, ratio %.2f", l.name, load.callers, load.style, own, l.peer, peer, ratio)
		if load.target > 0 {
			fmt.Printf(" (target: at least %v)", load.target)
		}
		fmt.Println()
	}
}

func (l language) compareProcesses(tb testing.TB, url string) {
	var workers []*worker
	var first, memory []float64
	oneCaller := " " + l.loads[0].style + " 1 "
	for range 8 {
		w := l.start(tb, url)
		defer w.stop()
		ask("peer"+oneCaller+"0 0", w) // The program has started by then.
		workers, first = append(workers, w), append(first, ask("own"+oneCaller+"0 0.001", w)...)
	}
	own, peer, ratio := compare(3, func(library string) float64 { return quantile(ask(library+oneCaller+"3 0.001", workers...), 0.99) })
	fmt.Printf("%s, 8 processes on one name, p99 wait: %.0f ms, %s %.0f ms, ratio %.2f (target: at most 0.1)\n", l.name, own, l.peer, peer, ratio)
	if l.pollIntervals != nil {
		l.compareGrants(workers, oneCaller)
	}
	for _, w := range workers { // With several agents, the pages of the command itself are shared.
		memory = append(memory, w.agentMemory("smaps_rollup", "Private_Clean", "Private_Dirty"))
	}
	fmt.Printf("%s, first lock with the agent's start, median: %.0f ms (target: under 150)\n", l.name, quantile(first, 0.5))
	fmt.Printf("%s, private memory of an agent after that work: median %.1f MB, at most %.1f MB (target: under 10)\n",
		l.name, quantile(memory, 0.5), slices.Max(memory))
}

// compareGrants compares the grants of a busy name with those of the peer at its best interval.
func (l language) compareGrants(workers []*worker, oneCaller string) {
	const seconds = 2
	for _, hold := range []float64{0.001, 0.005} {
		rate := func(library string) float64 {
			start := time.Now()
			grants := len(ask(fmt.Sprint(library, oneCaller, seconds, " ", hold), workers...))
			return float64(grants) / time.Since(start).Seconds()
		}
		var best string
		var bestRate float64
		for _, interval := range l.pollIntervals {
			if r := rate("peer@" + interval); r > bestRate {
				best, bestRate = interval, r
			}
		}
		own, peer, ratio := compare(7, func(library string) float64 {
			return rate(strings.Replace(library, "peer", "peer@"+best, 1))
		})
		fmt.Printf("%s, 8 processes that hold one name for %v s: %.0f grants/s, %s polling every %s s %.0f, ratio %.2f (target: at least 1)\n",
			l.name, hold, own, l.peer, best, peer, ratio)
	}
}

func quantile(samples []float64, q float64) float64 {
	return slices.Sorted(slices.Values(samples))[int(q*float64(len(samples)))]
}
