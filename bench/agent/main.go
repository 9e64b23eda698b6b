// Agent compares Python's locks through holdfast agent with those of redis-py, on a Redis that is
// 1 ms away in each direction. It also measures the agent's memory. It needs Linux, redis-server
// and Python, and runs from the folder bench.
package main

import (
	"log"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/delay"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

const script = `make -s build
scripts/clients.sh python
PYTHONPATH=clients/python/src exec build/holdfast agent -- build/venv/bin/python bench/agent/measure.py $$`

func main() {
	stop, err := servertest.Run(func(tb testing.TB) {
		addr, stopProxy, err := delay.Proxy(redistest.Start(tb, redistest.Spec{}).Addr(), time.Millisecond)
		servertest.Check(tb, err)
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir, cmd.Env = "..", append(os.Environ(), "HOLDFAST_STORE=redis://"+addr)
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		servertest.Check(tb, cmd.Run())
		servertest.Check(tb, stopProxy())
	})
	if stop(); err != nil {
		log.Fatal(err)
	}
}
