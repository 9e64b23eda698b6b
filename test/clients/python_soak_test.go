//go:build soak && unix

package clients

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

const pythonScenario = `python3 "$ROOT/test/clients/testdata/scenarios.py" `

var pythonTools = servertest.Once(func(tb testing.TB) string {
	if out, err := exec.Command(root+"/scripts/clients.sh", "python").CombinedOutput(); err != nil {
		tb.Fatalf("%v\n%s", err, out)
	}
	return root + "/build/venv/bin"
})

// newPythonSite returns a site whose Python has the frameworks and drivers.
func newPythonSite(t *testing.T, store string) *site {
	s := newSite(t, store)
	s.env = append(s.env, "PATH="+pythonTools(t)+":"+binDir(t)+":"+os.Getenv("PATH"),
		"PYTHONPATH="+root+"/clients/python/src:"+root+"/clients/python/tests:"+root+"/test/clients/testdata")
	return s
}

// A pythonProgram is a scenario that has announced itself.
type pythonProgram struct {
	*site
	cmd        *exec.Cmd
	output     strings.Builder
	pid, agent int
}

func (s *site) startPython(scenario string) *pythonProgram {
	p := &pythonProgram{site: s, cmd: s.command("exec " + pythonScenario + scenario)}
	p.cmd.Stdout, p.cmd.Stderr = &p.output, &p.output
	servertest.Check(s, p.cmd.Start())
	s.Cleanup(func() { _ = p.cmd.Wait() })
	s.awaitFile("started")
	text, err := os.ReadFile(s.dir + "/started")
	servertest.Check(s, err)
	_, err = fmt.Sscan(string(text), &p.pid, &p.agent)
	servertest.Check(s, err)
	return p
}

// finish lets the scenario go on, and waits for its end.
func (p *pythonProgram) finish() error {
	servertest.WriteFile(p, p.dir, "done")
	if err := p.cmd.Wait(); err != nil {
		return fmt.Errorf("%w\n%s", err, &p.output)
	}
	return nil
}

// stopPids stops the processes until the result is called, or the test ends.
func (s *site) stopPids(pids ...int) (resume func()) {
	for _, pid := range pids {
		servertest.Check(s, syscall.Kill(pid, syscall.SIGSTOP))
	}
	resume = sync.OnceFunc(func() {
		for _, pid := range pids {
			_ = syscall.Kill(pid, syscall.SIGCONT)
		}
	})
	s.Cleanup(resume)
	return resume
}

// awaitPidsEnd counts a zombie as ended, because PID 1 of a container may never reap it.
func (s *site) awaitPidsEnd(pids ...int) {
	for _, pid := range pids {
		testutil.Eventually(s, "the process has ended", func() bool {
			state, _ := exec.Command("ps", "-o", "stat=", "-p", strconv.Itoa(pid)).Output()
			return strings.TrimSpace(string(state)) == "" || strings.Contains(string(state), "Z")
		})
	}
}

func TestPythonServesThousandsOfCallsWithFewDescriptors(t *testing.T) {
	for scenario, env := range map[string]string{"many_tasks": "", "many_leases": "", "many_greenlets": "GREEN=1 "} {
		t.Run(scenario, func(t *testing.T) {
			if out := newPythonSite(t, "redis").run("ulimit -n 256; " + env + pythonScenario + scenario); out != "" {
				t.Errorf("unexpected output:\n%.2000s", out)
			}
		})
	}
}

func TestClientsThreadsLeaveGeventsLoopIntact(t *testing.T) {
	newPythonSite(t, "sqlite").run("GREEN=1 " + pythonScenario + "wakes_beside_timers")
}

func TestBusyGreenletKeepsItsLease(t *testing.T) {
	newPythonSite(t, "sqlite").run("GREEN=1 " + pythonScenario + "busy_greenlet")
}

func TestBlockedPythonLoopKeepsItsLeaseButNotItsWaits(t *testing.T) {
	s := newPythonSite(t, "redis")
	locks := s.client()
	first, err := locks.Mutex("k", nil).Lock(t.Context())
	servertest.Check(t, err)
	p := s.startPython("blocked_loop")
	servertest.Check(t, first.Unlock())
	time.Sleep(8 * time.Second)
	s.run("holdfast run --wait 5s k -- true")
	servertest.Check(t, p.finish())
}

func TestPythonLeaseOutlastsPausesAndOutages(t *testing.T) {
	const pause = 12 * time.Second
	stopped := func(pids func(*pythonProgram) []int) func(*pythonProgram, *servertest.Link) {
		return func(p *pythonProgram, _ *servertest.Link) {
			defer p.stopPids(pids(p)...)()
			time.Sleep(pause)
		}
	}
	for name, fault := range map[string]func(*pythonProgram, *servertest.Link){
		"program": stopped(func(p *pythonProgram) []int { return []int{p.pid} }),
		"agent":   stopped(func(p *pythonProgram) []int { return []int{p.agent} }),
		"both":    stopped(func(p *pythonProgram) []int { return []int{p.pid, p.agent} }),
		"store":   func(_ *pythonProgram, l *servertest.Link) { l.Refuse(); l.Reset(); time.Sleep(pause); l.Accept() },
	} {
		t.Run(name, func(t *testing.T) {
			s := newPythonSite(t, "sqlite")
			server := redistest.Start(t, redistest.Spec{})
			link := servertest.NewLink(t, server.Addr())
			s.env = append(s.env, "HOLDFAST_STORE="+link.URL(server.URL()))
			p := s.startPython("hold")
			time.Sleep(3 * time.Second)
			fault(p, link)
			time.Sleep(20 * time.Second) // beyond the deadline from before the fault
			servertest.Check(t, p.finish())
		})
	}
}

func TestPythonLeaseOutlastsSlowAndLostRepliesOfItsAgent(t *testing.T) {
	for name, fault := range map[string]func(*servertest.Link){
		"slow": func(l *servertest.Link) { l.Delay(2500 * time.Millisecond) },
		"lost": (*servertest.Link).Forget,
	} {
		t.Run(name, func(t *testing.T) {
			s, addr := newPythonSite(t, "redis"), servertest.Addr(t)
			link := servertest.NewLink(t, addr)
			s.env = append(s.env, sidecarToken, "HOLDFAST_AGENT=http://"+link.Addr())
			s.startServer(addr, "holdfast agent --listen "+addr)
			p := s.startPython("hold")
			time.Sleep(2 * time.Second)
			fault(link)
			time.Sleep(40 * time.Second)
			link.Delay(0)
			servertest.Check(t, p.finish())
		})
	}
}

// pythonOverlap returns by how many seconds the next holder has come before the end of the program's lease.
func pythonOverlap(s *site, signal syscall.Signal, ofAgent bool) float64 {
	locks, p := s.client(), s.startPython("until_lost")
	target, resume := p.pid, func() {}
	if ofAgent {
		target = p.agent
	}
	if time.Sleep(1500 * time.Millisecond); signal == syscall.SIGSTOP {
		resume = s.stopPids(target)
	} else {
		servertest.Check(s, syscall.Kill(target, signal))
	}
	next, err := locks.Mutex("k", &holdfast.MutexOptions{Wait: time.Minute}).Lock(s.Context())
	servertest.Check(s, err)
	entered := float64(time.Now().UnixMicro()) / 1e6
	resume()
	time.Sleep(time.Second) // A revived lease would print a later deadline.
	servertest.Check(s, next.Unlock())
	killed := signal == syscall.SIGKILL && !ofAgent
	if err := p.finish(); !killed {
		servertest.Check(s, err)
	}
	s.awaitPidsEnd(p.agent)
	text, err := os.ReadFile(s.dir + "/deadline")
	servertest.Check(s, err)
	lines := strings.Fields(string(text))
	deadline, err := strconv.ParseFloat(lines[len(lines)-1], 64)
	servertest.Check(s, err)
	if killed && strings.HasPrefix(s.url, "sqlite") { // There, a dead program's lock is free at once.
		return 0
	}
	return deadline - entered
}

func TestPythonDeadlinesNeverOverlapWithAPrivateAgent(t *testing.T) {
	for _, store := range []string{"sqlite", "redis"} {
		for fault, signal := range map[string]syscall.Signal{"killed": syscall.SIGKILL, "stopped": syscall.SIGSTOP} {
			for _, target := range []string{"program", "agent"} {
				t.Run(store+"/"+fault+"_"+target, func(t *testing.T) {
					if by := pythonOverlap(newPythonSite(t, store), signal, target == "agent"); by > 0 {
						t.Errorf("the next holder came %.3f s too early", by)
					}
				})
			}
		}
	}
}

func TestAgentWhoseDeathFreesPythonsLockIsCaught(t *testing.T) {
	s := newPythonSite(t, "sqlite")
	s.env = append(s.env, "HOLDFAST_COMMAND="+root+"/test/clients/testdata/inheriting_agent.py")
	if pythonOverlap(s, syscall.SIGKILL, true) <= 0 {
		t.Error("the check has found no overlap")
	}
}

// familyOf returns a process and all its descendants.
func (s *site) familyOf(pid int) []int {
	out, err := exec.Command("ps", "-A", "-o", "pid=", "-o", "ppid=").Output()
	servertest.Check(s, err)
	children := make(map[int][]int)
	for line := range strings.Lines(string(out)) {
		var child, parent int
		_, _ = fmt.Sscan(line, &child, &parent)
		children[parent] = append(children[parent], child)
	}
	family := []int{pid}
	for i := 0; i < len(family); i++ {
		family = append(family, children[family[i]]...)
	}
	return family
}

// terminateShop sends SIGTERM to every process of a server that is at work, and checks that the work is finished.
func (s *site) terminateShop(server *exec.Cmd, processes int) {
	s.awaitFile("started")
	var family []int
	testutil.Eventually(s, "all workers and agents have started", func() bool {
		family = s.familyOf(server.Process.Pid)
		return len(family) >= processes
	})
	for _, pid := range family {
		_ = syscall.Kill(pid, syscall.SIGTERM)
	}
	servertest.WriteFile(s, s.dir, "signaled")
	servertest.Check(s, server.Wait())
	s.awaitPidsEnd(family...)
	s.run("test -e finished; holdfast run --wait 5s k -- true")
}

func TestDjangoStopsGracefullyWhenEveryProcessGetsSIGTERM(t *testing.T) {
	s, addr := newPythonSite(t, "redis"), servertest.Addr(t)
	server := s.startServer(addr, "env HOME=$PWD gunicorn --preload --workers 2 shop:site --bind "+addr)
	var request sync.WaitGroup
	defer request.Wait()
	request.Go(func() {
		reply, err := http.Get("http://" + addr)
		if err != nil || reply.Body.Close() != nil || reply.StatusCode != http.StatusOK {
			t.Errorf("got %v, %v", reply, err)
		}
	})
	s.terminateShop(server, 5)
}

func TestCeleryStopsGracefullyWhenEveryProcessGetsSIGTERM(t *testing.T) {
	for pool, processes := range map[string]int{"prefork": 5, "threads": 2, "gevent": 2} {
		t.Run(pool, func(t *testing.T) {
			s := newPythonSite(t, "redis")
			s.env = append(s.env, "BROKER="+redistest.Start(t, redistest.Spec{}).URL())
			s.run(`python3 -c 'import shop; shop.work.delay()'`)
			s.terminateShop(s.start("celery -A shop:worker worker --concurrency 2 --without-mingle --pool "+pool), processes)
		})
	}
}

func TestPythonFencesWithEachDriver(t *testing.T) {
	for drivers, url := range map[string]func(*testing.T) string{
		"Psycopg Psycopg2": func(t *testing.T) string { return pgtest.Shared(t).DatabaseURL(t) },
		"PyMySQL":          func(t *testing.T) string { return mysqltest.Shared(t).URL(t) },
	} {
		t.Run(drivers, func(t *testing.T) {
			s := newPythonSite(t, "sqlite")
			s.env = append(s.env, "DATABASE_URL="+url(t))
			s.run("python3 -m fence_drivers " + drivers)
		})
	}
}
