//go:build soak

package main

import (
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestRunStoppedPastItsLease(t *testing.T) {
	t.Parallel()
	e, store := newTestEnv(t), "--store="+redistest.Start(t, redistest.Spec{}).URL()
	r := e.holdfast(store, "--ttl", shortTTL, "--kill-grace", "2s", "job", "--", "sh", "-c", workerScript).start()
	worker := e.awaitWorker()
	r.signal(syscall.SIGSTOP)
	e.wantHandOver(worker, store)
	r.signal(syscall.SIGCONT)
	r.wantExit(exit.Lost)
}

func TestWatchdogOnATerminal(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*process){
		"kill":   func(r *process) { r.signal(syscall.SIGKILL) },
		"ctrl-c": func(r *process) { r.sendKeys(ctrlC) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r := e.revocable("job", "--", "sh", "-c", "trap 'exit 1' INT; "+workerScript)
			r.startOnTerminal()
			worker := e.awaitWorker()
			e.awaitRelay(r.Process.Pid)
			end(r)
			e.wantHandOver(worker)
			e.awaitEmptySession(r)
		})
	}
}

// Without --mount-proc, /proc shows the processes of another namespace.
func TestAsPID1(t *testing.T) {
	t.Parallel()
	for _, flag := range []string{"--mount-proc", "--mount"} {
		for _, sig := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
			t.Run(flag+" "+sig.String(), func(t *testing.T) {
				t.Parallel()
				e := newTestEnv(t)
				r := e.command("unshare", append(asRoot(), "--fork", "--pid", flag,
					"holdfast", "run", "--kill-grace", "1s", "job", "--", "sh", "-c", workerScript)...).start()
				e.awaitWorker()
				run := childOf(t, r.Process.Pid)
				worker := childOf(t, childOf(t, childOf(t, run)))
				e.kill(run, sig)
				e.wantHandOver(worker)
				r.awaitExit()
			})
		}
	}
}

// Ctrl-Z and Ctrl-C work while only a nested run remains.
func TestNestedRunOnATerminal(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.shell()
	r.sendKeys("holdfast run job -- sh -c 'echo $$ >shell; holdfast run job -- hold inner stop & hold up leave'\n")
	inner := e.awaitPID("inner")
	run := runOf(t, inner)
	first := e.awaitRelay(run)
	e.write("leave", "now")
	e.awaitDeath(first)
	relay := e.awaitRelay(run)
	r.sendKeys("\x1a")
	e.awaitOutput(r, "Stopped")
	r.sendKeys("fg; exit\n")
	testutil.Eventually(t, "the job resumes", func() bool { return stateOf(relay) != 'T' })
	r.sendKeys(ctrlC)
	r.wantExit(130)
	e.awaitDeath(inner)
}

// A distant nested run outlasts the TTL, and ends its command when renewals stop.
func TestDistantNestedRunFollowsRenewals(t *testing.T) {
	t.Parallel()
	e, store := newTestEnv(t), "--store="+redistest.Start(t, redistest.Spec{}).URL()
	outer := e.holdfast(store, "--ttl", shortTTL, "job", "--", "sh", "-c", "printenv HOLDFAST_HELD >env; hold up stop").start()
	e.awaitFile("up")
	inner := e.holdfast(store, "job", "--", "sh", "-c", workerScript)
	inner.Env = append(inner.Env, "HOLDFAST_HELD="+e.read("env"))
	inner.start()
	worker := e.awaitWorker()
	e.holdfast(store, "--wait", "8s", "job", "--", "true").start().wantExit(exit.Timeout)
	if !alive(worker) {
		t.Fatalf("the worker was killed: %s", inner.err)
	}
	outer.signal(syscall.SIGKILL)
	e.wantHandOver(worker, store)
	inner.wantExit(exit.Lost)
}
