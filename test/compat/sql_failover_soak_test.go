//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// A chain is a SQL server that can be replaced by a new standby again and again.
type chain struct {
	url     string
	primary servertest.Node
	// replicate starts a standby, and returns the link of its replication and a function that promotes it.
	replicate func() (*servertest.Link, func())
	bounce    func(target string) string // starts a pooler, and returns its address

	// brake slows the clients while a standby starts. Otherwise each one has more history to replay.
	brake      time.Duration
	killFrozen func()
}

func postgresChain(t *testing.T) *chain {
	s := pgtest.Start(t, pgtest.Options{Defaults: true})
	c := &chain{url: s.DatabaseURL(t), primary: s.Node, killFrozen: func() {}}
	c.replicate = func() (*servertest.Link, func()) {
		r := s.StartReplica(t)
		return r.Link, func() { r.Promote(t); s, c.primary = r.Server, r.Node }
	}
	c.bounce = func(target string) string {
		return s.StartBouncer(t, "[databases]", "* = host=127.0.0.1 auth_user=postgres port="+servertest.Port(target)).Addr()
	}
	return c
}

func mysqlChain(t *testing.T) *chain {
	// Each new replica replays the whole history, which takes minutes with a flush for each commit.
	settings := []string{
		"innodb-flush-log-at-trx-commit=0", "sync-binlog=0", "innodb-doublewrite=0",
		"loose-innodb-log-writer-threads=OFF", "loose-replica-parallel-workers=1", "loose-performance-schema=OFF",
	}
	s := mysqltest.Start(t, mysqltest.Options{Defaults: true, Binlog: true, Settings: settings})
	c := &chain{url: s.URL(t), primary: s.Node, brake: 300 * time.Millisecond, killFrozen: func() {}}
	c.replicate = func() (*servertest.Link, func()) {
		r := s.StartReplica(t)
		return r.Link, func() { r.Promote(t); s, c.primary = r.Server, r.Node }
	}
	return c
}

// failOver promotes a standby that lacks the last two seconds. The primary dies with resets
// or in silence, and the address next then leads to the successor.
func (c *chain) failOver(next *servertest.Link, silent bool, outage time.Duration) {
	next.Delay(c.brake)
	stream, promote := c.replicate()
	next.Delay(0)
	stream.DropReplies()
	time.Sleep(2 * time.Second)
	if c.killFrozen(); silent {
		c.primary.Freeze()
		c.killFrozen = sync.OnceFunc(c.primary.Kill)
	} else {
		c.primary.Kill()
	}
	time.Sleep(outage)
	promote()
	next.Redirect(c.primary.Addr())
}

// Three long-lived processes, and a new one after each failover, run jobs with the default settings.
func TestSQLFailoversAdmitNoSecondHolder(t *testing.T) {
	for _, x := range []struct {
		name      string
		start     func(*testing.T) *chain
		failovers int
	}{
		{"postgres/url", postgresChain, 10},
		{"mysql/url", mysqlChain, 10},
		{"postgres/hosts", postgresChain, 4},
		{"postgres/pgbouncer", postgresChain, 4},
		{"postgres/pool", postgresChain, 4},
		{"mysql/pool", mysqlChain, 4},
		{"postgres/control", postgresChain, 2},
		{"mysql/control", mysqlChain, 2},
	} {
		t.Run(x.name, func(t *testing.T) {
			t.Parallel()
			_, setup, _ := strings.Cut(x.name, "/")
			holds, lost, overlaps := readJobs(runFailovers(t, x.start(t), setup, x.failovers))
			t.Logf("%d holds in %d failovers: %d lost, %d beside another", holds, x.failovers, lost, len(overlaps))
			if control := setup == "control"; control != (len(overlaps) > 0) || !control && lost == 0 {
				t.Errorf("want lost holds, and overlaps only in the control:\n%s", strings.Join(overlaps, "\n"))
			}
		})
	}
}

// lastWithoutPause is the latest release whose SQL stores grant at once after a failover.
const lastWithoutPause version = "v0.10.0"

// runFailovers returns the log of the jobs.
func runFailovers(t *testing.T, c *chain, setup string, failovers int) string {
	address := servertest.NewLink(t, c.primary.Addr())
	next, url, v, args := address, address.URL(c.url), current, []string(nil)
	switch setup {
	case "hosts":
		next = servertest.NewLink(t, servertest.Addr(t))
		url = strings.Replace(url, address.Addr(), address.Addr()+","+next.Addr(), 1)
	case "pgbouncer":
		url = servertest.WithAddr(t, url, c.bounce(address.Addr()))
	case "pool":
		args = []string{"pool"}
	case "control":
		v = lastWithoutPause
	}
	jobber, log := cli{v.program(t, "./test/compat/jobber"), url}, servertest.WriteFile(t, t.TempDir(), "log")
	start := func(id string) *process { return jobber.start(t, log+" "+id, args...) }
	awaitJobs := func() {
		goal := strings.Count(readFile(t, log), "begin") + 50
		pollCommand(t, "jobs run", func() bool { return strings.Count(readFile(t, log), "begin") >= goal })
	}
	veterans := []*process{start("a"), start("b"), start("c")}
	awaitJobs()
	for i := range failovers {
		c.failOver(next, i%2 == 1, []time.Duration{300 * time.Millisecond, 4 * time.Second}[i/2%2])
		t.Logf("failover %d at %s", i, time.Now().Format("04:05.000"))
		address, next = next, address
		newcomer := start(fmt.Sprint("new", i))
		time.Sleep(6 * time.Second)
		awaitJobs()
		newcomer.release(t)
	}
	for _, p := range veterans {
		p.release(t)
	}
	return readFile(t, log)
}

// readJobs evaluates the log of test/compat/jobber.
func readJobs(log string) (holds, lost int, overlaps []string) {
	type job struct {
		line   string
		weight int
	}
	running := map[string]map[string]job{}
	for line := range strings.Lines(strings.TrimSpace(log)) {
		f := strings.Fields(line)
		event, name, id := f[0], f[1], f[2]
		if event != "begin" {
			delete(running[name], id)
			lost += strings.Count(event, "lost")
			continue
		}
		if holds++; running[name] == nil {
			running[name] = map[string]job{}
		}
		weight, _ := strconv.Atoi(f[3])
		running[name][id] = job{strings.TrimSpace(line), weight}
		total := 0
		for _, j := range running[name] {
			total += j.weight
		}
		if total > 60 {
			overlaps = append(overlaps, fmt.Sprint(running[name]))
		}
	}
	return holds, lost, overlaps
}

// The release ignores the row of the life, and stays out of a lock that has a stand-in.
func TestReleaseRespectsAStandInOnSQL(t *testing.T) {
	for name, start := range map[string]func(*testing.T) *chain{"postgres": postgresChain, "mysql": mysqlChain} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := start(t)
			address := servertest.NewLink(t, c.primary.Addr())
			url := address.URL(c.url)
			rival := cli{latest.command(t), url}
			rival.run(t, 0, "run other -- true")
			stream, promote := c.replicate()
			stream.DropReplies()
			holder := cli{current.program(t, "./test/compat/agent"), url}.start(t, "private job")
			holder.event(t, "acquired")
			c.primary.Kill()
			promote()
			address.Redirect(c.primary.Addr())
			testutil.Eventually(t, "the release lists the stand-in, and nothing else", func() bool {
				return len(rival.run(t, 0, "ls --quiet --json").objects(t)) == 1
			})
			rival.run(t, 74, "run --wait 4s job -- true")
			must(t, holder.stdin.Close())
			holder.wait(t, 1) // Its Unlock reports the loss.
			rival.run(t, 0, "run --wait 1m job -- true")
		})
	}
}
