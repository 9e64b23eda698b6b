//go:build soak

package main

import (
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

const numWaiters = 50

// Waiters do not poll. Runs that wait ten seconds use little more CPU time than runs
// that fail immediately.
func TestWaitersAreIdle(t *testing.T) {
	e := newTestEnv(t)
	holder := e.holdfast("job", "--", "hold", "up", "stop").start()
	e.awaitFile("up")
	base := e.cpuTime(exit.Held, "--no-wait")
	used := e.cpuTime(exit.Timeout, "--wait", "10s")
	e.write("stop", "now")
	holder.wantExit(0)
	t.Logf("CPU time of %d runs: %v with --no-wait, %v waiting 10s", numWaiters, base, used)
	// Polling four times a second would add 50 × 40 requests of about 1ms each.
	if limit := 2*base + time.Second; used > limit {
		t.Errorf("%d waiters used %v of CPU time, more than %v", numWaiters, used, limit)
	}
}

// cpuTime starts numWaiters concurrent runs and returns their total CPU time.
func (e *testEnv) cpuTime(code int, flags ...string) time.Duration {
	e.t.Helper()
	var wg sync.WaitGroup
	runs := make([]*process, numWaiters)
	for i := range runs {
		runs[i] = e.holdfast(append(flags, "job", "--", "true")...)
		wg.Go(func() {
			if err := runs[i].Run(); runs[i].ProcessState.ExitCode() != code {
				e.t.Errorf("%v, want exit code %d:\n%s", err, code, runs[i].err.String())
			}
		})
	}
	wg.Wait()
	var sum time.Duration
	for _, r := range runs {
		sum += r.ProcessState.UserTime() + r.ProcessState.SystemTime()
	}
	return sum
}

// All of many waiting runs finish. None reports a failed request, except that a thousand
// starts at once leave the store so little CPU time that a request can time out.
func TestManyWaitingProcesses(t *testing.T) {
	for _, n := range []int{200, 1000} {
		for _, s := range sample.Pick(fmt.Sprint(t.Name(), n), 1, stores.With(stores.Handoff)) {
			t.Run(fmt.Sprint(s.Name, "/", n), func(t *testing.T) { testManyWaiters(t, s.URL(t), n) })
		}
	}
}

func testManyWaiters(t *testing.T, url string, n int) {
	q := newWaitQueue(t, url)
	q.showLoad("/proc/stat")
	q.write("counter", "0\n")
	for range n {
		q.add(addOne)
	}
	q.awaitWaiters()
	start := time.Now()
	q.release()
	mayRetry := n >= 1000
	var cpu time.Duration
	for _, r := range q.runs {
		r.wantExit(0)
		text := r.err.String()
		if retried := mayRetry && strings.Contains(text, "(retrying)"); text != "" && !retried && !t.Failed() {
			t.Errorf("a run printed %q", text)
		}
		cpu += r.ProcessState.UserTime() + r.ProcessState.SystemTime()
	}
	t.Logf("finished %v after the release, with %v of CPU time for each run", time.Since(start), cpu/time.Duration(n))
	if got := q.read("counter"); got != fmt.Sprintln(n) {
		t.Errorf("counter = %q, want %d", got, n)
	}
}

// A command outwaits a SQLite store that stays busy for longer than the timeout for opening it,
// and for a request.
func TestRunWaitsForBusyStore(t *testing.T) {
	dir := t.TempDir()
	openClient(t, "sqlite:"+dir)
	e := newTestEnv(t)
	start := func(line string) *process {
		return e.command("env", append([]string{"HOLDFAST_STORE=sqlite:" + dir}, strings.Fields(line)...)...).start()
	}
	start("holdfast latch set j 0").wantExit(0)
	releasing := start("holdfast run --no-wait releasing -- hold up stop")
	e.awaitFile("up")
	stop := testutil.ImitateSQLiteWriters(t, dir)
	e.write("stop", "now")
	runs := []*process{releasing}
	for _, line := range []string{
		"run a -- true", "run --no-wait b -- true", "run --no-wait --shared c -- true", "run --no-wait --limit 2 d -- true",
		"run --no-wait --every 1h e -- true", "run --no-wait --also f g -- true", "elect h -- true",
		"acquire --no-wait --ttl 1m i", "latch wait --no-wait j",
	} {
		runs = append(runs, start("holdfast "+line))
	}
	time.Sleep(7 * time.Second)
	stop()
	for _, r := range runs {
		r.wantExit(0)
	}
	if text := releasing.err.String(); text != "" {
		t.Errorf("the run whose release was delayed printed %q", text)
	}
}

// The writers appear after the store's first reply, so the library retries, not the command.
func TestWaitingRunDoesNotWarnOfOtherWriters(t *testing.T) {
	dir := t.TempDir()
	q := newWaitQueue(t, "sqlite:"+dir)
	q.add("true")
	q.awaitWaiters()
	run := q.runs[0]
	stop := testutil.ImitateSQLiteWriters(t, dir) // The run must not freeze in a write.
	run.signal(syscall.SIGSTOP)
	stop()
	q.release()
	stop = testutil.ImitateSQLiteWriters(t, dir)
	run.signal(syscall.SIGCONT)
	time.Sleep(6 * time.Second)
	q.checkWaiting()
	stop()
	run.wantExit(0)
	if text := run.err.String(); text != "" {
		t.Errorf("the run printed %q", text)
	}
}

// A run that gets no CPU time while it opens the store does not blame the store.
func TestStarvedRunOpensStoreAgain(t *testing.T) {
	server := redistest.Start(t, redistest.Spec{})
	link := redistest.NewLink(t, server.Addr())
	link.HoldReplies()
	run := newTestEnv(t).holdfast("--store", "redis://"+link.Addr(), "--no-wait", "job", "--", "true").start()
	testutil.Eventually(t, "the run has connected", func() bool { return link.Connections() > 0 })
	run.signal(syscall.SIGSTOP)
	time.Sleep(6 * time.Second)
	run.signal(syscall.SIGCONT)
	time.Sleep(time.Second)
	link.Resume()
	run.wantExit(0)
}

// showLoad makes a file the /proc/stat of the runs, which otherwise have none.
func (e *testEnv) showLoad(stat string) {
	e.t.Helper()
	if err := errors.Join(os.Mkdir(e.path("root/proc"), 0o755), os.Symlink(stat, e.path("root/proc/stat"))); err != nil {
		e.t.Fatal(err)
	}
}

// imitateLoad shows the runs two cores and the given number of threads that want to run.
func (e *testEnv) imitateLoad(running int) {
	e.write("stat", fmt.Sprintf("cpu  2 0\ncpu0 1 0\ncpu1 1 0\nprocs_running %d\n", running))
	e.showLoad(e.path("stat"))
}

// A run that is on time itself outwaits a silent server only if the machine is overloaded.
func TestRunOutwaitsServerOnOverloadedMachine(t *testing.T) {
	for running, code := range map[int]int{16: exit.Unavailable, 17: 0} {
		t.Run(fmt.Sprint(running, " threads/opening"), func(t *testing.T) {
			t.Parallel()
			link := redistest.NewLink(t, redistest.Start(t, redistest.Spec{}).Addr())
			link.HoldReplies()
			e := newTestEnv(t)
			e.imitateLoad(running)
			run := e.holdfast("--store", "redis://"+link.Addr(), "--no-wait", "job", "--", "true").start()
			time.Sleep(7 * time.Second)
			link.Resume()
			run.wantExit(code)
		})
		t.Run(fmt.Sprint(running, " threads/waiting"), func(t *testing.T) {
			t.Parallel()
			server := redistest.Start(t, redistest.Spec{})
			link := redistest.NewLink(t, server.Addr())
			q := newWaitQueue(t, server.URL())
			q.imitateLoad(running)
			q.url = "redis://" + link.Addr()
			q.add("true", "--ttl", "2s")
			q.awaitWaiters()
			link.HoldReplies()
			time.Sleep(9 * time.Second)
			link.Resume()
			q.release()
			q.runs[0].wantExit(code)
		})
	}
}

// --no-wait is about holders, so runs on different free names all succeed and release them.
func TestManyRunsWithoutWaiting(t *testing.T) {
	for _, n := range []int{200, 1000} {
		t.Run(fmt.Sprint(n), func(t *testing.T) { testManyFreeNames(t, n) })
	}
}

func testManyFreeNames(t *testing.T, n int) {
	e := newTestEnv(t)
	e.showLoad("/proc/stat")
	runs := make([]*process, n)
	for i := range runs {
		runs[i] = e.holdfast("--no-wait", fmt.Sprint("job-", i), "--", "true").start()
	}
	for _, r := range runs {
		r.wantExit(0)
		if text := r.err.String(); text != "" && !strings.Contains(text, "(retrying)") && !t.Failed() {
			t.Errorf("a run printed %q", text)
		}
	}
	if hs, err := openClient(t, "sqlite:"+e.storeDir()).Holders(t.Context()); len(hs) > 0 || err != nil {
		t.Errorf("%d locks are still held: %v", len(hs), err)
	}
}

// Without the lock updates are lost, which shows that TestCounterUnderTheLock can fail.
func TestCounterWithoutTheLock(t *testing.T) {
	const n = 200
	got := newTestEnv(t).count(n, "sh -c '"+addOne+"'")
	if sum, err := strconv.Atoi(got); err != nil || sum >= numWorkers*n {
		t.Errorf("counter = %q, want a number below %d", got, numWorkers*n)
	}
}

// A release that has waited for the database still reports that the lock was lost.
func TestDelayedReleaseReportsLoss(t *testing.T) {
	dir := t.TempDir()
	openClient(t, "sqlite:"+dir)
	e := newTestEnv(t)
	run := e.holdfast("--store", "sqlite:"+dir, "job", "--", "hold", "up", "stop").start()
	e.awaitFile("up")
	db, err := sql.Open("sqlite", filepath.Join(dir, "locks.db")+"?_pragma=busy_timeout(60000)")
	if err == nil {
		_, err = db.Exec("DELETE FROM holds")
		err = errors.Join(err, db.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	stop := testutil.ImitateSQLiteWriters(t, dir)
	e.write("stop", "now")
	time.Sleep(5 * time.Second)
	stop()
	run.wantExit(76)
}
