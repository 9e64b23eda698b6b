//go:build soak && unix

package clients

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var hostsDir = root + "/test/clients/testdata/hosts"

// hostTools installs the hosts that the clients' tools lack into build/hosts, and returns their PATH.
var hostTools = servertest.Once(func(tb testing.TB) string {
	testutil.NeedCommand(tb, "gcc")
	tools := root + "/build/hosts"
	const install = `from=$1 to=$2 pip=$3/pip
		mkdir -p "$to"; cd "$to"
		cmp -s "$from/requirements.txt" requirements.txt ||
			{ rm -rf python; "$pip" install --quiet --target python -r "$from/requirements.txt"; cp "$from/requirements.txt" .; }
		cmp -s "$from/package.json" package.json && [ -x node_modules/.bin/pm2-runtime ] ||
			{ cp "$from/package.json" .; npm install --ignore-scripts --no-audit --no-fund; }`
	if out, err := exec.Command("sh", "-ec", install, "sh", hostsDir, tools, pythonTools(tb)).CombinedOutput(); err != nil {
		tb.Fatalf("%v\n%s", err, out)
	}
	return tools + "/python/bin:" + tools + "/node_modules/.bin:" + pythonTools(tb)
})

// newHostSite returns a site on Redis that has all hosts, and the address that $PORT belongs to.
func newHostSite(t *testing.T) (s *site, addr string) {
	s, addr = newSite(t, "redis"), servertest.Addr(t)
	s.env = append(s.env, "PORT="+servertest.Port(addr), "HOSTS="+hostsDir,
		"HOME="+servertest.Dir(t), // The path of a Unix socket must be short.
		"PATH="+hostTools(t)+":"+binDir(t)+":"+os.Getenv("PATH"),
		"PYTHONPATH="+root+"/clients/python/src:"+hostsDir+":"+root+"/build/hosts/python",
		"PM2_DISCRETE_MODE=1", "PM2_DISABLE_VERSION_CHECK=1") // pm2 would ask its makers' server for updates.
	return s, addr
}

// startHost starts a program whose output goes to a log. All of its processes are killed when the test ends.
func (s *site) startHost(log, command string) {
	cmd := s.command("exec " + command + " >" + log + " 2>&1")
	cmd.Cancel = nil // That would kill only the first process, and hide the others from familyOf.
	cmd.WaitDelay = 0
	servertest.Check(s, cmd.Start())
	s.Cleanup(func() {
		family := s.familyOf(cmd.Process.Pid)
		for _, pid := range family {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
		_ = cmd.Wait()
		s.awaitPidsEnd(family...)
		if text, _ := os.ReadFile(s.dir + "/" + log); s.Failed() {
			s.Logf("%s:\n%s", log, text)
		}
	})
}

// fetch returns the status and body of a reply. It uses a new connection, which any worker can accept.
func fetch(url string) (status int, body string, err error) {
	client := http.Client{Timeout: testutil.Timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	reply, err := client.Get(url)
	if err != nil {
		return 0, "", err
	}
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	return reply.StatusCode, string(text), err
}

// A load adds to the counter of a host.
type load struct {
	*site
	addr    string
	sent    int
	workers map[string]bool // that have replied
}

// send makes a request for each of the times at once, which holds the lock for that long.
func (l *load) send(holds ...time.Duration) {
	workers := make([]string, len(holds))
	var requests sync.WaitGroup
	for i, hold := range holds {
		requests.Go(func() {
			status, body, err := fetch(fmt.Sprintf("http://%s/?%v", l.addr, hold.Seconds()))
			if status != http.StatusOK || err != nil {
				l.Errorf("a hold of %v got %d %q, %v", hold, status, body, err)
			}
			workers[i] = body
		})
	}
	requests.Wait()
	if l.Failed() {
		l.FailNow()
	}
	l.sent += len(holds)
	for _, worker := range workers {
		l.workers[worker] = true
	}
}

// Each host has four workers, loads the application before it forks them if it can, and otherwise
// has its defaults. The application takes a lock while it loads.
func TestCounterIsExactInEachHost(t *testing.T) {
	const (
		ttl      = 3 * time.Second
		uwsgi    = "uwsgi --master --processes 4 --module counter:wsgi --http-socket 127.0.0.1:$PORT"
		gunicorn = "gunicorn --preload --workers 4 counter:wsgi --bind 127.0.0.1:$PORT"
	)
	t.Parallel()
	for _, host := range []struct{ name, command, front string }{
		{name: "uwsgi", command: uwsgi},
		// The client's idle threads have ended by then, but its connections are still open.
		{name: "uwsgi that forks later", command: "env LOAD_SECONDS=6 " + uwsgi},
		{name: "uwsgi with event loops", command: "env LOOPS=1 " + uwsgi},
		{name: "gunicorn", command: gunicorn},
		{name: "gevent", command: gunicorn + " --worker-class gevent"},
		{name: "uvicorn", command: "uvicorn --workers 4 counter:asgi --port $PORT"},
		{name: "celery", command: "celery -A counter_tasks worker --concurrency 4", front: "python3 -m counter_tasks $PORT"},
		{name: "pm2", command: `pm2-runtime --instances 4 "$HOSTS/counter.cjs"`},
	} {
		for agent, wrapper := range wrappers {
			t.Run(host.name+"/"+agent, func(t *testing.T) {
				s, addr := newHostSite(t)
				s.env = append(s.env, fmt.Sprint("TTL=", ttl.Seconds()))
				if host.front != "" {
					s.env = append(s.env, "BROKER="+redistest.Start(t, redistest.Spec{}).URL())
					s.startHost("front.log", host.front)
				}
				s.startHost("host.log", wrapper+host.command)
				testutil.Eventually(t, "the host listens", func() bool { return servertest.Listening(addr) == nil })

				l := load{site: s, addr: addr, workers: map[string]bool{}}
				brief := slices.Repeat([]time.Duration{5 * time.Millisecond}, 8)
				testutil.Eventually(t, "all workers have added to the counter", func() bool {
					l.send(brief...)
					return len(l.workers) >= 4 && l.sent >= 64
				})
				l.send(slices.Concat([]time.Duration{2 * ttl}, brief)...)
				s.checkCounter(l.sent)
				if len(l.workers) != 4 {
					t.Errorf("%d workers have replied, so some were replaced", len(l.workers))
				}
			})
		}
	}
}
