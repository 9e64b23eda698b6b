package main

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// agent prepares "holdfast agent" for a shell script, without a terminal.
func (e *testEnv) agent(script string) *process {
	r := e.command("holdfast", "agent", "--", "sh", "-c", script)
	r.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return r
}

func (e *testEnv) awaitText(name, want string) {
	e.t.Helper()
	if !testutil.Poll(func() bool { return e.read(name) == want }) {
		e.t.Fatalf("%s has %q, want %q", name, e.read(name), want)
	}
}

// detachedWorker starts a process that takes the lock job in its own session and without the inherited files.
const detachedWorker = `setsid bash -c 'for fd in {40..50}; do eval "exec $fd>&-"; done; take job && exec hold worker stop' & `

func TestAgentForwardsSignalsThatOnlyHoldfastGot(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.agent("exec catch up log").start()
	watchdog := parent(e.awaitPID("up"))
	want := ""
	for _, sig := range []syscall.Signal{syscall.SIGTTIN, syscall.SIGTTOU, syscall.SIGTERM} {
		r.signal(sig)
		want += sig.String() + "\n"
		e.awaitText("log", want)
	}
	r.signal(syscall.SIGTERM) // as with kill $(pidof holdfast)
	e.kill(watchdog, syscall.SIGTERM)
	testutil.Eventually(t, "the command gets SIGTERM", func() bool { return len(e.read("log")) > len(want) })
	r.signal(syscall.SIGHUP)
	r.wantExit(0)
}

func TestAgentServesDescendantsAndThenReleasesTheirLeases(t *testing.T) {
	t.Parallel()
	testutil.NeedCommand(t, "setsid")
	e, store := newTestEnv(t), "--store="+stores.Named("redis").URL(t)
	r := e.agent(`echo $$ >command; setsid sh -c 'hold up go; take job && exec hold worker stop' & exit 3`)
	r.Env = append(r.Env, "HOLDFAST_STORE="+strings.TrimPrefix(store, "--store="))
	r.start()
	e.awaitDeath(e.awaitPID("command"))
	e.write("go", "")
	e.awaitPID("worker")
	e.holdfast(store, "--no-wait", "job", "--", "true").start().wantExit(exit.Held)
	e.write("stop", "")
	r.wantExit(3)
	e.holdfast(store, "--wait", "1m", "job", "--", "true").start().wantExit(0)
}

// The test is the caller here. It may share a pid with a descendant, as in another PID namespace.
func TestAgentKeepsTheLeaseOfACallerThatIsNoDescendant(t *testing.T) {
	t.Parallel()
	const id = "0123456789abcdef"
	for _, store := range []string{"sqlite", "redis"} {
		for _, claim := range []string{"own pid", "no pid", "the command's pid"} {
			t.Run(store+"/"+claim, func(t *testing.T) {
				t.Parallel()
				e, url := newTestEnv(t), stores.Named(store).URL(t)
				r := e.agent(`echo $HOLDFAST_AGENT $HOLDFAST_AGENT_TOKEN >agent; exec hold up stop`)
				r.Env = append(r.Env, "HOLDFAST_STORE="+url)
				r.start()
				pid := map[string]int{"own pid": os.Getpid(), "the command's pid": e.awaitPID("up")}[claim]
				agent := strings.Fields(e.read("agent"))
				testutil.Eventually(t, "the lock is granted", func() bool {
					return strings.Contains(askAgent(t, agent[0], agent[1], "POST /v1/batch "+batchOf(pid, id, "job")), `"token"`)
				})
				e.write("stop", "")
				if r.wantExit(0); !strings.HasSuffix(r.err.String(), "leases that stay until their release or their TTL: 1\n") {
					t.Errorf("got %q", r.err.String())
				}
				e.holdfast("--store", url, "--no-wait", "job", "--", "true").start().wantExit(exit.Held)
			})
		}
	}
}

// agentWithStranger starts an agent whose command holds the lock job. The test, as a caller that is no
// descendant, gets the lease that spec describes.
func (e *testEnv) agentWithStranger(t *testing.T, spec string) *process {
	r := e.agent(`echo $HOLDFAST_AGENT $HOLDFAST_AGENT_TOKEN >agent; take job && exec hold up stop`).start()
	e.awaitPID("up")
	agent := strings.Fields(e.read("agent"))
	if reply := askAgent(t, agent[0], agent[1], "PUT /v1/leases/0123456789abcdef "+spec); !strings.Contains(reply, `"token"`) {
		t.Fatal(reply)
	}
	return r
}

func TestAgentLeavesOnlyAStrangersLeaseOnSQLite(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"mutex", "read"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			e := newTestEnv(t)
			r := e.agentWithStranger(t, `{"name": "other", "ttl": 3600, "kind": "`+kind+`"}`)
			watchdog := parent(e.awaitPID("up"))
			e.write("stop", "")
			r.wantExit(0)
			e.awaitDeath(watchdog)
			e.holdfast("--no-wait", "job", "--", "true").start().wantExit(0)
			e.holdfast("--no-wait", "other", "--", "true").start().wantExit(exit.Held)
		})
	}
}

func TestKillingAnAgentWithAllItsProcessesFreesItsLocksOnSQLite(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.agentWithStranger(t, `{"name": "other", "ttl": 3600}`)
	command := e.awaitPID("up")
	watchdog := parent(command)
	r.signal(os.Kill)
	r.awaitExit()
	e.awaitDeath(command)
	e.awaitDeath(watchdog)
	for _, name := range []string{"job", "other"} {
		e.holdfast("--wait", "30s", name, "--", "true").start().wantExit(0)
	}
}

func TestKilledAgentsLockOutlastsADetachedWorker(t *testing.T) {
	t.Parallel()
	testutil.NeedCommand(t, "bash")
	testutil.NeedCommand(t, "setsid")
	e := newTestEnv(t)
	r := e.agent(detachedWorker + "exec hold command stop").start()
	e.awaitPID("worker")
	command := e.awaitPID("command")
	watchdog := parent(command)
	r.signal(os.Kill)
	r.awaitExit()
	testutil.Eventually(t, "the watchdog closes its output", func() bool { return !exists("/proc/" + strconv.Itoa(watchdog) + "/fd/2") })
	e.awaitDeath(command)
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(exit.Held)
	e.write("stop", "")
	e.awaitDeath(watchdog)
	e.holdfast("--no-wait", "job", "--", "true").start().wantExit(0)
}

func TestCommandTakesOverSystemdsSockets(t *testing.T) {
	t.Parallel()
	for _, wrapper := range []string{"agent", "run job"} {
		e := newTestEnv(t)
		e.write("socket", "inherited\n")
		r := e.command("sh", "-c", `LISTEN_PID=$$ WATCHDOG_PID=1 exec holdfast `+wrapper+` -- sh -c 'echo $((LISTEN_PID - $$)) $WATCHDOG_PID $0; cat <&3' name 3<socket`).start()
		if r.wantExit(0); r.out.String() != "0 1 name\ninherited\n" {
			t.Errorf("%s: got %q", wrapper, r.out.String())
		}
	}
}

func TestAgentRepeatsItsCommandsNoticesToSystemd(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	systemd, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Net: "unixgram"})
	servertest.Check(t, err)
	defer systemd.Close()
	raw, err := systemd.SyscallConn()
	servertest.Check(t, err)
	servertest.Check(t, raw.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_PASSCRED, 1) }))
	servertest.Check(t, err)
	r := e.agent(`printf %s "$NOTIFY_SOCKET" >address; hold up go; exec notify "MAINPID=$$` + "\n" + `READY=1" stop`)
	r.Env = append(r.Env, "NOTIFY_SOCKET="+systemd.LocalAddr().String())
	r.start()
	e.awaitPID("up")
	_, err = systemd.WriteToUnix([]byte("STATUS=not from a descendant"), &net.UnixAddr{Net: "unixgram", Name: e.read("address")})
	servertest.Check(t, err)
	e.write("go", "")

	text, control := make([]byte, 100), make([]byte, 100)
	servertest.Check(t, systemd.SetDeadline(time.Now().Add(testutil.Timeout)))
	n, m, _, _, err := systemd.ReadMsgUnix(text, control)
	servertest.Check(t, err)
	messages, _ := syscall.ParseSocketControlMessage(control[:m])
	if string(text[:n]) != "READY=1" || len(messages) != 2 {
		t.Fatalf("got %q with %d control messages, want READY=1 with its sender and a file", text[:n], len(messages))
	}
	if sender, err := syscall.ParseUnixCredentials(&messages[0]); err != nil || int(sender.Pid) != r.Process.Pid {
		t.Errorf("the sender is %v, %v; want the agent", sender, err)
	}
	e.write("stop", "")
	r.wantExit(0)
}

func TestPrivateAgentReleasesAtAnExitThatComesLongAfterTheEndOfItsInput(t *testing.T) {
	t.Parallel()
	e, url := newTestEnv(t), stores.Named("redis").URL(t)
	program := e.command("hold", "up", "stop").start()
	r := e.command("holdfast", "agent", "--private")
	input, err := r.StdinPipe()
	servertest.Check(t, err)
	r.start()
	fmt.Fprintf(input, `{"store": %q, "pid": %d}`+"\n", url, e.awaitPID("up"))
	var agent struct{ URL, Token string }
	testutil.Eventually(t, "the agent is ready", func() bool { return json.Unmarshal([]byte(r.out.String()), &agent) == nil })
	askAgent(t, agent.URL, agent.Token, `PUT /v1/leases/0123456789abcdef {"name": "job", "ttl": 3600, "release_at_exit": true}`)
	servertest.Check(t, input.Close())
	e.holdfast("--store", url, "--wait", "3s", "job", "--", "true").start().wantExit(exit.Timeout)
	e.write("stop", "")
	program.wantExit(0)
	e.holdfast("--store", url, "--wait", "30s", "job", "--", "true").start().wantExit(0)
	r.wantExit(0)
}
