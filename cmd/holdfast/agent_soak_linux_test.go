//go:build soak

package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// family returns a process and its descendants, parents first.
func family(root int) []int {
	found, all := []int{root}, allPIDs()
	for i := 0; i < len(found); i++ {
		for _, pid := range all {
			if parent(pid) == found[i] {
				found = append(found, pid)
			}
		}
	}
	return found
}

func TestSIGTERMToEveryProcessReachesAnAgentsProgramOnce(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{"alone": "exec catch up log", "behind a shell": "catch up log; true"} {
		for _, reverse := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/", reverse), func(t *testing.T) {
				t.Parallel()
				e := newTestEnv(t)
				r := e.agent(script).start()
				program := e.awaitPID("up")
				want := ""
				for range 2 { // The second signal finds no witness.
					pids := family(r.Process.Pid)
					if reverse {
						slices.Reverse(pids)
					}
					for _, pid := range pids {
						_ = syscall.Kill(pid, syscall.SIGTERM)
						time.Sleep(10 * time.Millisecond)
					}
					time.Sleep(time.Second)
					if want += "terminated\n"; e.read("log") != want {
						t.Errorf("the program got %q, want %q", e.read("log"), want)
					}
				}
				e.kill(program, syscall.SIGHUP)
				r.awaitExit()
			})
		}
	}
}

func TestAgentStopsServingADaemon(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.agent("setsid hold daemon stop & exit 3").start()
	daemon := e.awaitPID("daemon")
	watchdog := parent(daemon)
	r.awaitStderr("serving its remaining processes for 30s")
	time.Sleep(25 * time.Second)
	if !alive(r.Process.Pid) {
		t.Error("the agent has exited early")
	}
	r.wantExit(3)
	r.awaitStderr("get no further locks")
	if e.awaitDeath(watchdog); !alive(daemon) {
		t.Error("the daemon was ended")
	}
}

func TestAgentKeepsADescendantsLeaseAfterRefusingNewOnes(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.agent(detachedWorker).start()
	worker := e.awaitPID("worker")
	time.Sleep(25 * time.Second)
	r.awaitStderr("get no further locks")
	if time.Sleep(2 * time.Second); !alive(r.Process.Pid) {
		t.Error("the agent has exited early")
	}
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(exit.Held)
	e.kill(worker, syscall.SIGKILL)
	r.wantExit(0)
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(0)
}

func TestCtrlCEndsAnAgentsWaitForDescendants(t *testing.T) {
	t.Parallel()
	for _, script := range []string{"setsid hold up stop & read x", "hold up stop & read x"} { // Both miss the SIGINT.
		e := newTestEnv(t)
		r := e.command("holdfast", "agent", "--", "sh", "-c", script)
		r.startOnTerminal()
		r.sendKeys("one\n")
		e.awaitOutput(r, "serving its remaining processes")
		r.sendKeys("\x03")
		if r.wantExit(0); strings.Contains(r.out.String(), "no further locks") {
			t.Errorf("%s: the agent waited for its limit", script)
		}
	}
}

func TestSignalEndsAnAgentsWaitForAnOutcome(t *testing.T) {
	t.Parallel()
	const lease = " /v1/leases/0123456789abcdef "
	e := newTestEnv(t)
	store, links := stores.Named("redis").Start(t).Link(t)
	r := e.agent(`echo $HOLDFAST_AGENT $HOLDFAST_AGENT_TOKEN >agent; exec hold up stop`)
	r.Env = append(r.Env, "HOLDFAST_STORE="+store)
	r.start()
	e.awaitPID("up")
	agent := strings.Fields(e.read("agent"))
	askAgent(t, agent[0], agent[1], "PUT"+lease+`{"name": "job", "kind": "once", "every": 3600, "ttl": 600}`)
	links[0].Refuse()
	links[0].Reset()
	askAgent(t, agent[0], agent[1], "DELETE"+lease+`{"outcome": "succeeded"}`)
	e.write("stop", "")
	r.awaitStderr("outcomes are not recorded yet: 1")
	if time.Sleep(7 * time.Second); !alive(r.Process.Pid) {
		t.Fatal("the agent has exited without the outcome")
	}
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
	r.awaitStderr("runs that may run again: 1")
}

func TestAgentLeavesAStrangersReadLockWhileSQLiteIsBusy(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.agentWithStranger(t, `{"name": "other", "ttl": 3600, "kind": "read"}`)
	writer := e.command("lockdb", e.storeDir()+"/locks.db", "busy", "idle").start()
	e.awaitText("busy", "dblocked\n")
	e.write("stop", "")
	r.wantExit(0)
	e.write("idle", "")
	writer.wantExit(0)
	e.holdfast("--no-wait", "other", "--", "true").start().wantExit(exit.Held)
}

// The test is the caller here, and claims the pid of a command whose descriptors the agent may not read.
func TestAgentKeepsTheLeaseOfAnotherUserThanItsDescendants(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("not applicable: only root can change its user")
	}
	testutil.NeedCommand(t, "setpriv")
	e := newTestEnv(t)
	const script = `echo $HOLDFAST_AGENT $HOLDFAST_AGENT_TOKEN >agent; echo $$ >up; exec setpriv --reuid 65534 sleep 600`
	r := e.command("setpriv", "--bounding-set=-sys_ptrace", "holdfast", "agent", "--", "sh", "-c", script)
	r.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	r.start()
	pid := e.awaitPID("up")
	testutil.Eventually(t, "the command has changed its user", func() bool {
		name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
		return string(name) == "sleep\n"
	})
	agent := strings.Fields(e.read("agent"))
	testutil.Eventually(t, "the lock is granted", func() bool {
		return strings.Contains(askAgent(t, agent[0], agent[1], "POST /v1/batch "+batchOf(pid, "0123456789abcdef", "job")), `"token"`)
	})
	e.kill(pid, syscall.SIGKILL)
	r.awaitExit()
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(exit.Held)
}
