//go:build linux

package main

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// counters is the number of processes that increment the counter.
const numWorkers = 8

// addOne is an increment that is not atomic.
const addOne = `n=$(cat counter); echo $((n+1)) >counter`

// Eight processes increment a file under the lock, and no update is lost.
func TestCounterUnderTheLock(t *testing.T) {
	program := "holdfast"
	if testutil.Soak { // use the real binary, which is slow to link
		program = servertest.Command(t)
	}
	n := testutil.Rounds(t, 5, 200)
	for name, url := range map[string]func(*testEnv) string{
		"sqlite": func(e *testEnv) string { return "sqlite:" + e.storeDir() },
		"redis":  func(e *testEnv) string { return redistest.Start(e.t, redistest.Spec{}).UnpausedURL() },
	} {
		t.Run(name, func(t *testing.T) {
			e := newTestEnv(t)
			got := e.count(n, fmt.Sprintf("'%s' run --store '%s' counter -- sh -c '%s'", program, url(e), addOne))
			t.Logf("%d processes x %d increments = %s", numWorkers, n, got)
			if want := strconv.Itoa(numWorkers * n); got != want {
				t.Errorf("counter = %s, want %s", got, want)
			}
		})
	}
}

// count runs command n times in each of eight loops and returns the counter. It is
// text because overlapping writes can leave something that is not a number.
func (e *testEnv) count(n int, command string) string {
	e.t.Helper()
	e.write("counter", "0\n")
	loop := fmt.Sprintf("i=0; while [ $i -lt %d ]; do %s || exit; i=$((i+1)); done", n, command)
	var wg sync.WaitGroup
	for range numWorkers {
		r := e.command("sh", "-c", loop)
		wg.Go(func() {
			if err := r.Run(); err != nil {
				e.t.Errorf("%v\n%s", err, r.err.String())
			}
		})
	}
	wg.Wait()
	return strings.TrimSpace(e.read("counter"))
}
