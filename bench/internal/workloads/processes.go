package workloads

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

var (
	redisProcesses  = processes("script calls per grant", "all commands per grant", measureRedisProcesses)
	sqliteProcesses = processes("write transactions per grant", "all transactions per grant", measureSQLiteProcesses)
)

// processes measures many "holdfast run" that wait for one name, from start to exit.
func processes(requests, all string, measure func(*trial) Values) Workload {
	return Workload{
		Name: "processes", Title: "`holdfast run` on one name", measure: measure,
		Columns: []Column{{"requests", requests}, {"all", all}, {"cpu", "CPU, s"}, {"drain", "time after the release, s"}},
	}
}

// measureRedisProcesses counts at a proxy, because the server's statistics mix the clients'
// commands with those of scripts.
func measureRedisProcesses(t *trial) Values {
	proxy, before := redistest.NewLink(t, contestants.Hosts(t.url)[0]), t.redisUsage()
	v := runJobs(t, redisURL(proxy.Addr()), os.DevNull)
	v["cpu"] += (t.redisUsage().cpu - before.cpu).Seconds()
	commands, scripts, n := proxy.Requests(""), 0.0, float64(t.contestant.Size)
	for _, c := range commands {
		if name := strings.SplitN(c, "\r\n", 4)[2]; strings.HasPrefix(strings.ToLower(name), "eval") {
			scripts++
		}
	}
	v["requests"], v["all"] = scripts/n, float64(len(commands))/n
	return v
}

func measureSQLiteProcesses(t *trial) Values {
	file := filepath.Join(t.TempDir(), "transactions")
	v := runJobs(t, t.url, file)
	writes, all, err := readTransactions(file)
	t.check(err)
	v["requests"], v["all"] = writes/float64(t.contestant.Size), all/float64(t.contestant.Size)
	return v
}

// readTransactions adds up the counts of all processes.
func readTransactions(file string) (writes, all float64, err error) {
	text, err := os.ReadFile(file)
	for line := range strings.Lines(string(text)) {
		w, a, _ := strings.Cut(strings.TrimSpace(line), " ")
		writes, all = writes+Number(w), all+Number(a)
	}
	return writes, all, err
}

// holdfastCommand builds the command with counters for SQLite, and returns its path.
var holdfastCommand = sync.OnceValues(func() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(cache, "holdfast-bench", "holdfast")
	build := exec.Command("go", "build", "-o", path, "./cmd/holdfast/internal/benchcmd")
	build.Dir, build.Stderr = "..", os.Stderr
	return path, build.Run()
})

// runJobs holds a lock until all jobs wait for it. Each job increments a number in a file,
// which shows that all ran and that no update was lost.
func runJobs(t *trial, url, transactions string) Values {
	command, err := holdfastCommand()
	t.check(err)
	holder, counter := t.startWorker(defaultTTL), filepath.Join(t.TempDir(), "counter")
	t.check(os.WriteFile(counter, []byte("0\n"), 0o600))
	holder.call(contestants.Request{Op: contestants.OpLock, N: 1})
	ctx, cancel := context.WithTimeout(t.ctx, 2*contestants.Patience)
	defer cancel()
	began, jobs := time.Now(), make([]*exec.Cmd, t.contestant.Size)
	for i := range jobs {
		jobs[i] = child(ctx, "HOLDFAST_BENCH_TRANSACTIONS="+transactions, command,
			"run", "--quiet", "--store", url, "--wait", contestants.Patience.String(), contestants.LockName(0),
			"--", "sh", "-c", `read n <"$0"; echo $((n+1)) >"$0"`, counter)
		jobs[i].SysProcAttr.Setsid = true // without a terminal, as under cron
		t.check(jobs[i].Start())
		t.Cleanup(func() { jobs[i].Wait() })
	}
	t.sleep(t.queueing - time.Since(began))
	t.awaitWaiters(1, len(jobs))
	released := time.Unix(0, holder.call(contestants.Request{Op: contestants.OpUnlock}).At)
	var cpu time.Duration
	done := 0
	for _, job := range jobs {
		if job.Wait() == nil {
			done++
			cpu += cpuOf(job.ProcessState)
		}
	}
	text, err := os.ReadFile(counter)
	t.check(err)
	if count := int(Number(strings.TrimSpace(string(text)))); done != len(jobs) || count != done {
		t.Fatalf("%d of %d jobs succeeded, and the counter is %d", done, len(jobs), count)
	}
	return Values{"cpu": cpu.Seconds(), "drain": time.Since(released).Seconds()}
}
