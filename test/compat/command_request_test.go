//go:build linux || darwin || freebsd

package compat

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func testRequests(t *testing.T, c cli) {
	file := servertest.WriteFile(t, t.TempDir(), "crontab", crontabLine("--name job --keep-output", yearly(6), "echo disk full; exit 3"))
	daemon := c.start(t, "cron --json --ttl 1h shop", file)
	pollCommand(t, "the job is registered", func() bool { return c.start(t, "jobs shop/job").exitCode(t) == 0 })
	c.run(t, 66, "jobs --run shop/other")

	web := c.serve(t, "--allow-run")
	web.awaitRead(t)
	web.send(t, "", "GET /run?name=shop/job", 401)
	web.send(t, consoleToken, "GET /run?name=shop/job", 200)

	soakOnly(t, "a replica looks for requests every two seconds")
	result := c.run(t, 3, "jobs --json --run shop/job").withField(t, "id")
	checkFields(t, result, "name=shop/job id:string by:string state=failed host:string pid:float64 code=3 took:float64 details:string output:string")
	checkFields(t, daemon.event(t, "requested"), "name=shop/job")
	must(t, daemon.cmd.Process.Signal(syscall.SIGTERM))
	daemon.wait(t, 0)
	c.run(t, 69, "jobs --run shop/job")
}

func testPing(t *testing.T, c cli) {
	var mu sync.Mutex
	var paths []string
	monitor := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		paths = append(paths, r.URL.Path)
	}))
	defer monitor.Close()
	c.run(t, 0, "run --ping", monitor.URL+"/good", "job", "--", "true")
	c.run(t, 1, "run --ping", monitor.URL+"/bad", "job", "--", "false")
	file := servertest.WriteFile(t, t.TempDir(), "crontab", crontabLine("--name job --ping "+monitor.URL+"/line", yearly(6), "true"))
	c.run(t, 0, "cron --check shop", file)

	mu.Lock()
	defer mu.Unlock()
	checkSame(t, "the pings", paths, []string{"/good/start", "/good", "/bad/start", "/bad/1"})
}

func testSilentHolder(t *testing.T, c cli) {
	s := hashKind.start(t)
	c.url = s.url
	c.hold(t, "job", "--ttl 24h")
	s.servers[0].Do("PEXPIRE", "app:job", time.Hour.Milliseconds()) // as if nothing had renewed it
	checkFields(t, c.show(t, "job")["holder"], "silent_since:time")
}
