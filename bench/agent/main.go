// Agent compares the Python and Node clients with redis-py and node-redlock, on a Redis that is
// 1 ms away in each direction. It also measures the start and the memory of a private agent. It
// needs Linux, redis-server, Python and Node, and runs from the folder bench.
//
// A worker reads lines of the form "LIBRARY SECONDS HOLD", where LIBRARY is own or peer. It locks
// and unlocks for that long and at least once, and prints a line with the time of each cycle. If
// HOLD is not 0, it keeps each lock for that long, and prints the waits. "many COUNT HOLD" makes
// the Python worker hold that many leases at once.
package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/delay"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

const setup = `make -s build
scripts/clients.sh python
npm ci --prefix interop/drivers/node --ignore-scripts --loglevel=error >/dev/null`

func main() {
	stop, err := servertest.Run(func(tb testing.TB) {
		cmd := exec.Command("sh", "-ec", setup)
		cmd.Dir, cmd.Stdout, cmd.Stderr = "..", os.Stderr, os.Stderr
		servertest.Check(tb, cmd.Run())
		addr, stopProxy, err := delay.Proxy(redistest.Start(tb, redistest.Spec{}).Addr(), time.Millisecond)
		servertest.Check(tb, err)
		python := []string{"build/venv/bin/python", "bench/agent/worker.py", "redis://" + addr}
		measure(tb, "Python", "redis-py", python)
		measure(tb, "Node", "node-redlock", []string{"node", "bench/agent/worker.cjs", "redis://" + addr})
		w := startWorker(tb, python)
		for _, leases := range []int{1_000, 10_000} {
			ask(fmt.Sprint("many ", leases, " 6"), w)
			fmt.Printf("peak memory of an agent with %d leases: %.0f MB\n", leases, w.agentMemory("status", "VmHWM"))
		}
		w.stop()
		servertest.Check(tb, stopProxy())
	})
	if stop(); err != nil {
		log.Fatal(err)
	}
}

func measure(tb testing.TB, language, peer string, args []string) {
	var workers []*worker
	var first, memory []float64
	for range 8 {
		w := startWorker(tb, args)
		defer w.stop()
		ask("peer 0 0", w) // The program has started by then.
		workers, first = append(workers, w), append(first, ask("own 0 0.001", w)...)
	}
	compare := func(title string, rounds int, target float64, sample func(library string) float64) {
		var own, other, ratios []float64
		for i := range rounds {
			own, other = append(own, sample("own")), append(other, sample("peer"))
			ratios = append(ratios, own[i]/other[i])
		}
		fmt.Printf("%s, %s: %.2f ms, %s %.2f ms, ratio %.2f (target: at most %v)\n",
			language, title, quantile(own, 0.5), peer, quantile(other, 0.5), quantile(ratios, 0.5), target)
	}
	compare("lock and unlock, median", 9, 1.3, func(library string) float64 { return quantile(ask(library+" 0.5 0", workers[0]), 0.5) })
	compare("8 processes on one name, p99 wait", 3, 0.1, func(library string) float64 { return quantile(ask(library+" 3 0.001", workers...), 0.99) })
	for _, w := range workers { // With several agents, the pages of the command itself are shared.
		memory = append(memory, w.agentMemory("smaps_rollup", "Private_Clean", "Private_Dirty"))
	}
	fmt.Printf("%s, first lock with the agent's start, median: %.0f ms (target: under 150)\n", language, quantile(first, 0.5))
	fmt.Printf("%s, private memory of an agent after that work: median %.1f MB, at most %.1f MB (target: under 10)\n",
		language, quantile(memory, 0.5), slices.Max(memory))
}

func quantile(samples []float64, q float64) float64 {
	return slices.Sorted(slices.Values(samples))[int(q*float64(len(samples)))]
}
