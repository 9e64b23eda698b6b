//go:build soak

package main

import (
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

func TestMaxHoldEndsBackgroundWork(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("--max-hold", "5s", "job", "--", "sh", "-c", "beat beats & echo $! >worker").start()
	worker := e.awaitWorker()
	r.wantExit(exit.Lost)
	e.wantHandOver(worker)
}

// A shell makes its background processes ignore SIGINT, and timeout leaves the terminal's group.
func TestCtrlCEndsBackgroundWork(t *testing.T) {
	t.Parallel()
	for _, prefix := range []string{"env", "timeout 1h"} {
		t.Run(prefix, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r := e.holdfast("job", "--", "sh", "-c", prefix+" hold up never &")
			r.startOnTerminal()
			worker := e.awaitPID("up")
			e.awaitOutput(r, waitNotice)
			r.sendKeys(ctrlC)
			if r.wantExit(130); alive(worker) {
				t.Error("the worker has outlived the run")
			}
		})
	}
}

func TestNestedRunsInOnePipelineSayWhyTheyWait(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "sh", "-c", "{ hold ready up; holdfast run job -- true; } | holdfast run job -- sh -c 'touch up; cat'").start()
	r.awaitStderr("if the two share a pipeline")
}

func TestSleepOfAKilledTimerDoesNotKeepTheLock(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	const timer = `sh -c 'sleep 1h & echo $! >sleeper; wait' & timer=$!; hold up sleeper; kill $timer; `
	r := e.holdfast("job", "--", "sh", "-c", timer+"(sleep 12; touch done) &").start()
	sleeper := e.awaitPID("sleeper")
	defer e.kill(sleeper, syscall.SIGKILL)
	r.wantExit(0)
	e.command("test", "-e", "done").start().wantExit(0)
}

func TestNestedRunSaysWhichLeftoverKeepsItsTurn(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "sh", "-c", "holdfast run job -- sh -c 'hold up stop &'; holdfast run job -- true").start()
	r.awaitStderr("start a helper outside the nested run")
	e.write("stop", "now")
	r.wantExit(0)
}
