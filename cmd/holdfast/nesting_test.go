//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// Losing the outer lock terminates a nested run's command before the next holder
// starts.
func TestOuterLossTerminatesNestedRun(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.revocable("outer", "--", "holdfast", "run", "inner", "--", "beat", "beats").start()
	e.awaitFile("beats")
	next := e.holdfast("outer", "--", "stamp", "next").start()
	e.revoke("outer")
	first.wantExit(exit.Lost)
	next.wantExit(0)
	e.wantStoppedBefore("next", "beats")
	e.holdfast("inner", "--", "true").start().wantExit(0)
}

// A nested run works even if, in its own store, the outer lock's name is not a lock
// or is not readable.
func TestNestedInAnotherStore(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	s.Do("RPUSH", "list", "not a lock")
	s.Do("ACL", "SETUSER", "app", "on", ">secret", "~*inner*", "~*hf:*", "&*", "+@all")
	e := newTestEnv(t)
	for outer, user := range map[string]string{"list": "", "hidden": "app:secret@"} {
		e.holdfast(outer, "--", "holdfast", "run", "--store", "redis://"+user+s.Addr()+"?"+redistest.NoPause, "inner", "--", "true").start().wantExit(0)
	}
}

// Losing the inner lock terminates only the inner command.
func TestInnerLossSparesOuterRun(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	script := "holdfast run " + revocableFlags + " inner -- sh -c 'beat a & beat b'; echo inner $?; hold up stop"
	outer := e.holdfast("outer", "--", "sh", "-c", script).start()
	e.awaitFile("a")
	e.awaitFile("b")
	e.revoke("inner")
	e.awaitFile("up")
	if want := "inner 76\n"; outer.out.String() != want {
		t.Errorf("the script printed %q, want %q", outer.out.String(), want)
	}
	e.holdfast("--no-wait", "inner", "--", "stamp", "next").start().wantExit(0)
	e.wantStoppedBefore("next", "a", "b")
	e.holdfast("--no-wait", "outer", "--", "true").start().wantExit(exit.Held)
	e.write("stop", "now")
	outer.wantExit(0)
}

// A nested run's command stays in the outer command's process group.
func TestNestedStaysInTheGroup(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	group := `cut -d" " -f5 /proc/$$/stat`
	r := e.holdfast("outer", "--", "sh", "-c", group+"; holdfast run inner -- sh -c '"+group+"'").start()
	r.wantExit(0)
	if got := strings.Fields(r.out.String()); len(got) != 2 || got[0] != got[1] {
		t.Errorf("groups of the outer and the inner command: %v, want two equal IDs", got)
	}
}

// A stale HOLDFAST_HELD, such as a daemon inherits, does not bypass the lock.
func TestStaleHeldEnvIsIgnored(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.holdfast("job", "--", "sh", "-c", "printenv HOLDFAST_HELD > env; hold up stop").start()
	e.awaitFile("up")
	stale := strings.TrimSpace(e.read("env"))
	e.runWithHeldEnv(nextToken(t, stale), exit.Held)
	e.runWithHeldEnv(stale, 0) // valid while the lock is held
	e.write("stop", "now")
	first.wantExit(0)

	holder := e.holdfast("job", "--", "hold", "up2", "stop2").start()
	e.awaitFile("up2")
	e.runWithHeldEnv(stale, exit.Held)
	e.write("stop2", "now")
	holder.wantExit(0)
}

// runWithHeldEnv runs a command with the given HOLDFAST_HELD and checks the exit
// code.
func (e *testEnv) runWithHeldEnv(held string, code int) {
	e.t.Helper()
	r := e.holdfast("--no-wait", "job", "--", "true")
	r.Env = append(r.Env, "HOLDFAST_HELD="+held)
	r.start().wantExit(code)
}

// nextToken changes the token and keeps the fingerprint.
func nextToken(t *testing.T, held string) string {
	t.Helper()
	var list []struct {
		Name  string `json:"name"`
		Token int64  `json:"token"`
		Owner string `json:"owner"`
	}
	if err := json.Unmarshal([]byte(held), &list); err != nil || len(list) != 1 {
		t.Fatalf("HOLDFAST_HELD is %q: %v", held, err)
	}
	list[0].Token++
	b, err := json.Marshal(list)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// A nested run of the same lock replaces itself with the command, so signals and
// exit codes need no forwarding.
func TestNestedSameLockExecsCommand(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	first := e.holdfast("job", "--", "sh", "-c", "holdfast run job -- catch up log; exit $?").start()
	pid := e.awaitPID("up")
	if name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", parent(pid))); err != nil || string(name) != "sh\n" {
		t.Errorf("the command's parent is %q (%v), want sh", name, err)
	}
	if err := syscall.Kill(pid, syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	first.wantExit(0)
}

// The lock lasts until a nested run of the same name ends, even in the background.
func TestBorrowedLockOutlastsTheOuterCommand(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*testEnv, *process){
		"exit":   func(e *testEnv, r *process) { e.write("stop", "now"); r.wantExit(0) },
		"loss":   func(e *testEnv, r *process) { e.revoke("job"); r.wantExit(exit.Lost) },
		"signal": func(_ *testEnv, r *process) { r.signal(syscall.SIGTERM); r.wantExit(143) },
	} {
		for _, prefix := range []string{"env", "setsid"} {
			t.Run(name+" "+prefix, func(t *testing.T) {
				t.Parallel()
				e := newTestEnv(t)
				script := "echo $$ >shell; " + prefix + " holdfast run job -- hold inner stop & hold up inner"
				r := e.revocable("job", "--", "sh", "-c", script).start()
				inner := e.awaitPID("inner")
				e.awaitDeath(e.awaitPID("shell"))
				e.holdfast("--no-wait", "job", "--", "true").start().wantExit(exit.Held)
				if end(e, r); alive(inner) {
					t.Error("the inner command outlived the outer run")
				}
				e.holdfast("--no-wait", "job", "--", "true").start().wantExit(0)
			})
		}
	}
}

func TestFailedJobWaitsOnlyForANestedRunThatIsADaemon(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	const script = "setsid holdfast run -s job -- hold daemon stop & holdfast run -s job -- hold inner never & hold up daemon; hold up inner; exit 4"
	r := e.holdfast("job", "--", "sh", "-c", script).start()
	e.awaitDeath(e.awaitPID("inner"))
	r.awaitStderr("stays held until a nested run ends")
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(exit.Held)
	e.write("stop", "now")
	r.wantExit(4)
}

// A nested run that starts as the outer command exits either borrows the lock or
// acquires it.
func TestNestedRunRacesWithTheRelease(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("job", "--", "sh", "-c", "holdfast run job -- hold inner stop & holdfast ls").start()
	inner := e.awaitPID("inner")
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(exit.Held)
	run := parent(parent(inner))
	e.write("stop", "now")
	r.wantExit(0)
	e.awaitDeath(run)
}

// A nested run that does not descend from the outer run ends its own command.
func TestDistantNestedRunFollowsTheLock(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	outer := e.revocable("job", "--", "sh", "-c", "printenv HOLDFAST_HELD >env; hold up stop").start()
	e.awaitFile("up")
	inner := e.holdfast("job", "--", "hold", "inner", "never")
	inner.Env = append(inner.Env, "HOLDFAST_HELD="+e.read("env"))
	inner.start()
	pid := e.awaitPID("inner")
	e.write("stop", "now")
	outer.wantExit(0)
	inner.wantExit(exit.Lost)
	inner.awaitStderr("the outer run no longer holds it")
	if alive(pid) {
		t.Error("the inner command is alive")
	}
}

// Many servers abandon their cleanup at a second SIGTERM.
func TestJobIsToldToStopOnce(t *testing.T) {
	t.Parallel()
	const run = "holdfast run --ttl 1h --kill-grace 20m "
	for name, job := range map[string]string{
		"direct":                       "exec catch up log",
		"nested":                       "exec " + run + "inner -- catch up log",
		"nested without group signals": "exec " + run + "--no-group-signals inner -- sh -c 'trap : TERM; catch up log; true'",
		"nested twice":                 "exec " + run + "middle -- " + run + "inner -- sh -c 'catch up log; true'",
	} {
		for _, first := range []string{"signal", "revocation"} {
			t.Run(name+" after a "+first, func(t *testing.T) {
				t.Parallel()
				e := newTestEnv(t)
				r := e.holdfast("--ttl", "1h", "--kill-grace", "20m", "outer", "--", "sh", "-c", job).start()
				pid := e.awaitPID("up")
				told := func() bool { return e.read("log") != "" }
				if first == "signal" {
					r.signal(syscall.SIGTERM)
					testutil.Eventually(t, "the job gets SIGTERM", told)
				}
				e.revoke("outer")
				testutil.Eventually(t, "the job gets SIGTERM", told)
				time.Sleep(500 * time.Millisecond) // for any further signals
				syscall.Kill(pid, syscall.SIGHUP)
				r.awaitExit()
				if got, want := e.read("log"), fmt.Sprintf("%v\n%v\n", syscall.SIGTERM, syscall.SIGHUP); got != want {
					t.Errorf("the job got %q, want %q", got, want)
				}
			})
		}
	}
}
