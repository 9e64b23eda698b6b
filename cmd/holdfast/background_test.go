//go:build linux

package main

import (
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

const waitNotice = "stays held until its background processes end"

// awaitOrphan returns the process that writes the file up, once the watchdog has reaped the
// shell that wrote its ID to the file shell.
func (e *testEnv) awaitOrphan() int {
	e.t.Helper()
	pid, shell := e.awaitPID("up"), e.awaitPID("shell")
	testutil.Eventually(e.t, "the shell is reaped", func() bool { return stateOf(shell) == 'X' })
	return pid
}

func TestBackgroundWorkKeepsTheLock(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ words, work string }{
		"run":             {"run job", "hold up stop &"},
		"nested":          {"run outer -- holdfast run job", "hold up stop &"},
		"another group":   {"run job", "timeout 1h hold up stop &"},
		"chain of forks":  {"run job", "(((hold up stop &) &) &) &"},
		"beside a daemon": {"run job", "setsid hold daemon never & hold up stop &"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r := e.command("holdfast", append(strings.Fields(c.words), "--", "sh", "-c", "echo $$ >shell; "+c.work)...).start()
			worker := e.awaitOrphan()
			r.awaitStderr(`lock "job" ` + waitNotice + ", such as ")
			e.command("holdfast", "show", "job").start().wantExit(0)
			e.write("stop", "now")
			if r.wantExit(0); alive(worker) {
				t.Error("the worker has outlived the run")
			}
			e.command("holdfast", "show", "job").start().wantExit(exit.NotHeld)
		})
	}
}

func TestFailedJobsHelperIsStoppedUnderTheLock(t *testing.T) {
	t.Parallel()
	for name, words := range map[string]string{
		"run":          "run job",
		"quiet":        "run --quiet job",
		"max-hold":     "run --max-hold 1h job",
		"nested":       "run job -- holdfast run job",
		"another lock": "run outer -- holdfast run job",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			const script = "set -e; setsid hold daemon never & hold up daemon; beat beats & echo $! >worker; hold up fail; (exit 4); kill $!"
			r := e.command("holdfast", append(strings.Fields(words), "--", "sh", "-c", script)...).start()
			worker := e.awaitWorker()
			e.write("fail", "now")
			e.wantHandOver(worker)
			if r.wantExit(4); !alive(e.awaitPID("daemon")) {
				t.Error("the daemon was killed")
			}
			if !strings.Contains(e.read("beats"), "term") {
				t.Error("the helper got no SIGTERM before it was killed")
			}
		})
	}
}

func TestLoneSleepNeitherDelaysNorFailsARun(t *testing.T) {
	t.Parallel()
	const timer = `sh -c 'sleep 1h & echo $! >sleeper; wait' & hold up sleeper; until grep -q sleep /proc/$(cat sleeper)/comm; do :; done; kill $!; wait; `
	for name, c := range map[string]struct {
		script string
		code   int
	}{
		"success":    {"sh timer", 0},
		"failure":    {"sh timer; exit 4", 4},
		"nested run": {"holdfast run job -- sh timer; holdfast run --no-wait job -- true", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			e.write("timer", timer)
			r := e.holdfast("job", "--", "sh", "-c", c.script).start()
			sleeper := e.awaitPID("sleeper")
			if c.code == 0 {
				defer e.kill(sleeper, syscall.SIGKILL)
			} else {
				defer e.awaitDeath(sleeper)
			}
			if r.wantExit(c.code); strings.Contains(r.err.String(), "background processes") {
				t.Errorf("stderr = %q", r.err.String())
			}
		})
	}
}

func TestCronGoesOnAfterAJobFailsBeforeItKillsItsHelper(t *testing.T) {
	t.Parallel()
	for _, flag := range []string{"--attempts=1", "--overlap", "--each"} {
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			e.write("crontab", everySecond+"hold up never & exit 4")
			r := e.cron(flag, "--on-failure", "echo $HOLDFAST_DETAILS >>failures").start()
			// A run may outlast the next tick, whose alert then comes first.
			testutil.Eventually(t, "--on-failure gets the exit code", func() bool { return strings.Contains(e.read("failures"), "exit code 4\n") })
			testutil.Eventually(t, "another tick fails", func() bool { return strings.Count(r.err.String(), "(exit code 4)") >= 2 })
			r.signal(syscall.SIGTERM)
			r.wantExit(0)
		})
	}
}

func TestLeaderKeepsItsBackgroundWorkOnlyIfItHasSucceeded(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.command("holdfast", "elect", "job", "--", "sh", "-c", "echo $$ >shell; hold up stop &").start()
	e.awaitOrphan()
	r.awaitStderr(waitNotice)
	e.write("stop", "now")
	r.wantExit(0)

	e.command("holdfast", "elect", "job", "--", "sh", "-c", "hold child never & hold crash child; exit 4").start().wantExit(4)
	if alive(e.awaitPID("child")) {
		t.Error("the child has outlived the leader")
	}
}

func TestDaemonsAndHelpersDoNotHoldTheRunUp(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"setsid":       `holdfast run job -- sh -c 'setsid hold up stop &'`,
		"late setsid":  `holdfast run job -- sh -c '(while kill -0 $$; do sleep 0.01; done; exec setsid hold up stop) &'`,
		"tee inside":   `holdfast run job -- bash -c 'exec > >(tee log); echo text' && grep text log`,
		"tee outside":  `holdfast run job -- sh -c 'setsid hold up stop >/dev/null &' > >(tee log)`,
		"orphaned tee": `holdfast run job -- sh -c 'touch go; hold a b; setsid hold up stop >/dev/null &' > >(hold c go; (tee log <&3 &) 3<&0; touch b)`,
		"ssh-agent":    `holdfast run job -- sh -c 'ssh-agent -s -a agent >vars' && . ./vars && kill $SSH_AGENT_PID`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if name == "ssh-agent" {
				testutil.NeedCommand(t, name)
			}
			e := newTestEnv(t)
			e.command("bash", "-c", script).start().wantExit(0)
			e.holdfast("--no-wait", "job", "--", "true").start().wantExit(0)
			if strings.Contains(script, "setsid") && !alive(e.awaitPID("up")) {
				t.Error("the daemon was killed")
			}
		})
	}
}

func TestBackgroundWorkIsStoppedLikeTheCommand(t *testing.T) {
	t.Parallel()
	send := func(sig syscall.Signal) func(*testEnv, *process) {
		return func(_ *testEnv, r *process) { r.signal(sig) }
	}
	for name, c := range map[string]struct {
		flags, prefix string
		end           func(*testEnv, *process)
		code          int
	}{
		"SIGTERM":          {end: send(syscall.SIGTERM), code: 143},
		"SIGINT":           {end: send(syscall.SIGINT), code: 130},
		"SIGKILL":          {end: send(syscall.SIGKILL), code: 137},
		"no group signals": {flags: "--no-group-signals", end: send(syscall.SIGTERM), code: 143},
		"another group":    {prefix: "timeout 1h", end: send(syscall.SIGTERM), code: 143},
		"revocation":       {end: func(e *testEnv, _ *process) { e.revoke("job") }, code: exit.Lost},
		"killed watchdog":  {end: func(e *testEnv, _ *process) { e.kill(e.awaitPID("watchdog"), syscall.SIGKILL) }, code: 137},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			script := "echo $PPID >watchdog; " + c.prefix + " sh -c 'echo $$ >worker; exec beat beats' &"
			r := e.revocable(append(strings.Fields(c.flags), "job", "--", "sh", "-c", script)...).start()
			worker := e.awaitWorker()
			r.awaitStderr(waitNotice)
			c.end(e, r)
			r.wantExit(c.code)
			e.wantHandOver(worker)
		})
	}
}

func TestBackgroundWorkOutlastsAReload(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.revocable("job", "--", "sh", "-c", "trap 'exit 0' USR1; catch up log & wait").start()
	worker := e.awaitPID("up")
	r.signal(syscall.SIGUSR1)
	r.awaitStderr(waitNotice)
	r.signal(syscall.SIGUSR2)
	testutil.Eventually(t, "the worker gets both signals", func() bool { return strings.Count(e.read("log"), "\n") == 2 })
	if got := e.read("log"); strings.Contains(got, "terminated") || !alive(worker) {
		t.Errorf("the worker got %q", got)
	}
	e.kill(worker, syscall.SIGHUP)
	r.awaitExit()
}

func TestStoppedBackgroundWorkSucceedsOnlyIfItFinishes(t *testing.T) {
	t.Parallel()
	for flag, want := range map[string]struct{ code, next int }{"--finishes-on-stop": {0, 0}, "--attempts=1": {143, exit.Exhausted}} {
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			e, spec := newTestEnv(t), dailyAt(pastTick(0))
			r := e.holdfast(flag, "--ttl", "1h", "--schedule", spec, "job", "--", "sh", "-c", "catch up log &").start()
			worker := e.awaitPID("up")
			r.awaitStderr(waitNotice)
			r.signal(syscall.SIGTERM)
			e.awaitFile("log")
			e.kill(worker, syscall.SIGHUP)
			r.wantExit(want.code)
			e.holdfast("--schedule", spec, "job", "--", "sh", "-c", "catch &").start().wantExit(want.next)
		})
	}
}
