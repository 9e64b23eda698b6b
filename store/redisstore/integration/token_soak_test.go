//go:build soak

package integration

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// tokenWorkerEnv makes the test binary run as a child process of the token tests. It
// holds the arguments of runTokenWorker.
const tokenWorkerEnv = "HOLDFAST_TEST_TOKEN_WORKER"

const (
	tokenProcesses  = 4
	tokenGoroutines = 25  // per process
	tokenLockNames  = 200 // k0, k1 and so on, shared by all processes
)

// TestTokensGrow checks that each lock's tokens increase in grant order across four
// processes, while the server loses scripts, counters, connections and all its data.
func TestTokensGrow(t *testing.T) {
	if args := os.Getenv(tokenWorkerEnv); args != "" {
		runTokenWorker(t, strings.Fields(args))
		return
	}
	// Only the subtests are parallel: the load would starve the tests that use short TTLs.
	grants := map[redisstore.Layout]int{redisstore.HashLayout: 20_000, redisstore.StringLayout: 20_000}
	if sample.Full() {
		grants[redisstore.HashLayout] = 100_000
	}
	for layout, n := range grants {
		t.Run(string(layout), func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, redistest.Start(t, redistest.Spec{}), layout)
			e.checkTokensUnderFaults(n, e.counterKey, defaultTokenTTL, "tokens=own")
		})
	}
	t.Run("Redisson's counter, which never expires", func(t *testing.T) {
		t.Parallel()
		e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
		e.checkTokensUnderFaults(20_000, e.redissonCounterKey, -1, "tokens=redisson")
	})
}

const defaultTokenTTL = 24 * time.Hour

// checkTokensUnderFaults makes child processes acquire n locks in total, and checks the
// tokens and the TTL of the counters.
func (e *testEnv) checkTokensUnderFaults(n int, counter func(string) string, ttl time.Duration, tokens string) {
	e.Helper()
	path, perGoroutine := e.TempDir()+"/log", testutil.Rounds(e, n, n)/tokenProcesses/tokenGoroutines
	log := openLog(e, path)
	start, done := time.Now(), make(chan struct{})
	var processes, faults sync.WaitGroup
	for i := range tokenProcesses {
		processes.Go(func() {
			cmd := exec.Command(os.Args[0], "-test.run=^TestTokensGrow$")
			cmd.Env = append(os.Environ(), "GORACE=atexit_sleep_ms=0",
				fmt.Sprintf("%s=%s %s %d %d", tokenWorkerEnv, e.url(e.Addr(), tokens, "timeout=3s"), path, i, perGoroutine))
			if out, err := cmd.CombinedOutput(); err != nil {
				e.Errorf("%v\n%s", err, out)
			}
		})
	}
	half := commandArgs("DEL") // deletes half of the counters
	for i := range tokenLockNames / 2 {
		half = append(half, counter(fmt.Sprint("k", i)))
	}
	flushes := 0
	faults.Go(func() {
		// Open does not retry, so no connection is killed before all processes have opened.
		for i := 0; i < tokenProcesses && e.sleep(done, time.Millisecond); {
			if _, err := os.Stat(fmt.Sprint(path, ".opened", i)); err == nil {
				i++
			}
		}
		for i := 1; e.sleep(done, 100*time.Millisecond); i++ {
			e.checkCounterTTL(counter("k0"), ttl)
			e.Do(half...)
			if i%5 == 0 {
				logEvent(e, log, "flush")
				e.Do("FLUSHALL")
				logEvent(e, log, "flushed")
				flushes++
			}
			// FLUSHALL does not notify waiters. They retry when their subscriber
			// reconnects.
			for _, command := range []string{"SCRIPT FLUSH", "CLIENT KILL TYPE normal", "CLIENT KILL TYPE pubsub"} {
				e.Do(commandArgs(command)...)
			}
		}
	})
	processes.Wait()
	close(done)
	faults.Wait()
	got := e.checkTokenLog(path)
	if want := perGoroutine * tokenProcesses * tokenGoroutines; got != want {
		e.Errorf("%d grants, want %d", got, want)
	}
	e.Attr("seen", fmt.Sprintf("%d grants in %v; the server was flushed %d times", got, time.Since(start).Round(time.Second), flushes))
}

// sleep sleeps for d. It returns false if done is closed first.
func (e *testEnv) sleep(done <-chan struct{}, d time.Duration) bool {
	select {
	case <-done:
		return false
	case <-time.After(d):
		return true
	}
}

// checkCounterTTL checks the TTL of a token counter, if the counter exists.
func (e *testEnv) checkCounterTTL(key string, ttl time.Duration) {
	e.Helper()
	left := e.pttl(key)
	if ttl < 0 && left != -2 && left != -1 || ttl > 0 && left != -2 && (left <= 0 || left > ttl.Milliseconds()) {
		e.Errorf("the PTTL of %s is %d ms, want up to %v", key, left, ttl)
	}
}

// runTokenWorker is the body of a child process. args are the store URL, the log's path,
// the process number and the number of acquires per goroutine.
func runTokenWorker(t *testing.T, args []string) {
	c, log := openURL(t, args[0]), openLog(t, args[1])
	n, err := strconv.Atoi(args[3])
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(args[1]+".opened"+args[2], nil, 0o600); err != nil {
		t.Fatal(err)
	}
	var work sync.WaitGroup
	for i := range tokenGoroutines {
		work.Go(func() {
			id := fmt.Sprint(args[2], ".", i)
			for range n {
				name := fmt.Sprint("k", rand.IntN(tokenLockNames))
				logEvent(t, log, id, "request", name)
				l, err := c.Mutex(name, nil).Lock(t.Context())
				if err != nil {
					t.Error(err)
					return
				}
				logEvent(t, log, id, "granted", l.Token())
				if err := unlockWithRetry(l); errors.Is(err, holdfast.ErrLost) {
					logEvent(t, log, id, "lost")
				} else if err != nil {
					t.Error(err)
				}
			}
		})
	}
	work.Wait()
}
