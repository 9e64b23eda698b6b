//go:build soak && unix

package clients

import (
	"context"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func newNodeSite(t *testing.T, store string) *site {
	s := newSite(t, store)
	s.linkNodePackages()
	s.run(`cp "$ROOT/test/clients/testdata/scenarios.mjs" .`)
	return s
}

// startNodeScenario returns the program, and a function that waits for its success.
func (s *site) startNodeScenario(name string) (*os.Process, func()) {
	var out strings.Builder
	cmd := s.command("exec node scenarios.mjs " + name)
	cmd.Stdout, cmd.Stderr = &out, &out
	servertest.Check(s, cmd.Start())
	return cmd.Process, func() {
		if err := cmd.Wait(); err != nil {
			s.Errorf("%v\n%s", err, &out)
		}
	}
}

func (s *site) nodeAgentOf(program *os.Process) (agent *os.Process) {
	testutil.Eventually(s, "the program has an agent", func() bool {
		out, _ := exec.Command("pgrep", "-P", strconv.Itoa(program.Pid), "-f", "agent --private").Output()
		pid, err := strconv.Atoi(strings.TrimSpace(string(out)))
		if err == nil {
			agent, err = os.FindProcess(pid)
		}
		return err == nil
	})
	return agent
}

// awaitNodeAgentsExit accepts a zombie, because a container may have no process that reaps orphans.
func (s *site) awaitNodeAgentsExit(agent *os.Process) {
	testutil.Eventually(s, "the agent has exited", func() bool {
		state, err := exec.Command("ps", "-o", "stat=", "-p", strconv.Itoa(agent.Pid)).Output()
		return err != nil || strings.Contains(string(state), "Z")
	})
}

func pauseProcess(p *os.Process, d time.Duration) {
	_ = p.Signal(syscall.SIGSTOP)
	time.Sleep(d)
	_ = p.Signal(syscall.SIGCONT)
}

// joinNode adds a Node program with a private agent. It returns a function that kills the program.
func (a *arena) joinNode() (p *party, kill func()) {
	p = new(party)
	var done chan struct{}
	p.startCaller = func() {
		cmd := a.command("exec " + workers["node"] + " claim 2")
		out, _ := cmd.StdoutPipe()
		servertest.Check(a, cmd.Start())
		collected := make(chan struct{})
		p.caller, done = cmd.Process, collected
		go func() { a.collect(p, out); close(collected); _ = cmd.Wait() }()
	}
	p.startCaller()
	return p, func() {
		agent, death := a.nodeAgentOf(p.caller), float64(time.Now().UnixMicro())/1e6
		_ = p.caller.Kill()
		<-done
		a.mu.Lock()
		for token, c := range a.claims {
			if c.party == p { // A dead program relies on no deadline.
				c.until = min(c.until, death)
				a.claims[token] = c
			}
		}
		a.mu.Unlock()
		a.awaitNodeAgentsExit(agent)
	}
}

func TestNodeDeadlinesNeverOverlapWithPrivateAgents(t *testing.T) {
	t.Parallel()
	for _, store := range []string{"sqlite", "redis"} {
		t.Run(store, func(t *testing.T) {
			a := &arena{site: newSite(t, store), claims: make(map[int64]claim)}
			kills := map[*party]func(){}
			for range 2 {
				p, kill := a.joinNode()
				kills[p] = kill
			}
			for _, fault := range []func(*party){
				func(p *party) { pauseProcess(p.caller, 5*time.Second) },
				func(p *party) { pauseProcess(a.nodeAgentOf(p.caller), 5*time.Second) },
				func(p *party) { _ = a.nodeAgentOf(p.caller).Kill() },
				func(p *party) { kills[p](); p.startCaller() },
			} {
				for range 2 {
					fault(a.nextHolder())
				}
			}
			a.nextHolder()
			for _, kill := range kills {
				kill()
			}
			if found := a.overlaps(); len(found) > 0 {
				t.Error(found)
			}
		})
	}
}

func TestBlockedNodeProgramKeepsItsLease(t *testing.T) {
	s := newNodeSite(t, "redis")
	s.run(`bundle() { out=$1; shift; "$ROOT/clients/node/node_modules/.bin/esbuild" scenarios.mjs --bundle --platform=node --outfile=$out "$@"; }
		bundle a.cjs --minify; bundle b.cjs --minify --keep-names; bundle c.mjs --minify --format=esm; bundle d.mjs --keep-names --format=esm
		for file in scenarios.mjs a.cjs b.cjs c.mjs d.mjs; do node $file blocked $file & pids="$pids $!"; done
		for pid in $pids; do wait $pid; done`)
}

func TestThousandsOfNodeCallsNeedFewDescriptors(t *testing.T) {
	t.Parallel()
	for _, scenario := range []string{"semaphore", "leases"} {
		t.Run(scenario, func(t *testing.T) { newNodeSite(t, "redis").run("ulimit -n 256; node scenarios.mjs " + scenario) })
	}
}

func TestNodeLeasesOutlastPauses(t *testing.T) {
	t.Parallel()
	for _, paused := range []string{"program", "agent", "store"} {
		t.Run(paused, func(t *testing.T) {
			s, redis := newNodeSite(t, "sqlite"), stores.Named("redis").Start(t)
			s.env = append(s.env, "HOLDFAST_STORE="+redis.URL)
			program, wait := s.startNodeScenario("endure")
			defer wait()
			s.awaitFile("started2")
			switch paused {
			case "program":
				pauseProcess(program, 14*time.Second)
			case "agent":
				pauseProcess(s.nodeAgentOf(program), 14*time.Second)
			case "store":
				redis.Servers[0].Freeze()
				time.Sleep(14 * time.Second)
				redis.Servers[0].Thaw()
			}
			s.run("touch recovered")
		})
	}
}

func TestNodeClientWithSlowAndLateReplies(t *testing.T) {
	newSite(t, "redis").run("holdfast agent -- node " + nodeTests + "/realtime.test.mjs")
}

func TestNodeProgramStartsDuringAnOutage(t *testing.T) {
	s, redis := newNodeSite(t, "sqlite"), stores.Named("redis").Start(t)
	s.env = append(s.env, "HOLDFAST_STORE="+redis.URL)
	redis.Servers[0].Kill()
	_, wait := s.startNodeScenario("outage")
	defer wait()
	s.awaitFile("started")
	redis.Servers[0].Restart()
	s.run("touch recovered")
}

func TestBlockedNodeWaitersDelayOthersOnlyBriefly(t *testing.T) {
	s := newNodeSite(t, "redis")
	k := s.client().Mutex("k", nil)
	lease, err := k.Lock(t.Context())
	servertest.Check(t, err)
	_, wait := s.startNodeScenario("blockedWaiters")
	defer wait()
	defer s.run("touch recovered")
	s.awaitFile("started")
	servertest.Check(t, lease.Unlock())
	time.Sleep(200 * time.Millisecond) // The lock goes to a blocked waiter first.
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
	defer cancel()
	lease, err = k.Lock(ctx)
	servertest.Check(t, err)
	servertest.Check(t, lease.Unlock())
}

func TestNodeProgramLocksAfterSIGTERMToAllProcesses(t *testing.T) {
	s := newNodeSite(t, "redis")
	program, wait := s.startNodeScenario("drain")
	s.awaitFile("started")
	agent := s.nodeAgentOf(program)
	servertest.Check(t, agent.Signal(syscall.SIGTERM))
	servertest.Check(t, program.Signal(syscall.SIGTERM))
	wait()
	s.awaitNodeAgentsExit(agent)
}
