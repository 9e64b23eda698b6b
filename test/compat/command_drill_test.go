//go:build linux || darwin || freebsd

package compat

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

const slowDrill = "a drill takes seconds to judge a fault"

// A drill is a running "holdfast drill".
type drill struct {
	t *testing.T
	*process
}

func (c cli) drill(t *testing.T, flags string) drill {
	t.Helper()
	d := drill{t, c.start(t, "drill --json "+flags)}
	d.await("started", "")
	return d
}

// drillOnRedis starts a drill on a server of its own.
func (c cli) drillOnRedis(t *testing.T, flags string) (drill, *redistest.Server) {
	t.Helper()
	soakOnly(t, slowDrill)
	s := hashKind.start(t)
	return cli{c.bin, s.url}.drill(t, flags), s.servers[0]
}

// await waits for an event, and checks its fields.
func (d drill) await(event, fields string) {
	d.t.Helper()
	checkFields(d.t, d.event(d.t, event), "time:time message:string "+fields)
}

func (d drill) signal(s syscall.Signal) { must(d.t, d.cmd.Process.Signal(s)) }

// end stops the drill as Ctrl-C does, and returns its result.
func (d drill) end() object {
	d.t.Helper()
	d.signal(syscall.SIGINT)
	return d.result()
}

// result waits for the last line. It checks the fields that each result has, and the exit code.
func (d drill) result() object {
	d.t.Helper()
	code := d.exitCode(d.t)
	lines := d.objects(d.t)
	last := lines[len(lines)-1]
	checkFields(d.t, last, `time:time event=result duration:float64 ttl:float64 interruptions:float64 longest_pause:float64 leases:float64
		leases_lost:float64 second_holders:float64 tokens_gone_back:float64 locks_stranded:float64 advice:list`)
	severities := map[int]string{0: "fine", 1: "warning", 2: "critical", 3: "unchecked"}
	checkFields(d.t, last, "severity="+severities[code])
	return last
}

func testDrill(t *testing.T, c cli) {
	c.run(t, 0, "drill --for 1m --ttl 1m --name drill --help --system --quiet --json --store", c.url)
	checkFields(t, c.drill(t, "--for 1ms --ttl 1h").result(), "severity=unchecked ttl=3600")
	c.run(t, 64, "drill --ttl 1s")
	c.run(t, 69, "drill --store", "redis+unix:///missing/socket")
	c.hold(t, "drill:1")
	c.run(t, 75, "drill --name drill")
}

// Policies permit the default prefix, or list the eight names that the guide gives.
func testDrillNames(t *testing.T, c cli) {
	soakOnly(t, "the server of S3 takes seconds to start")
	d := c.drill(t, "--ttl 1h")
	name := c.run(t, 0, "ls --quiet --json").withField(t, "token")["name"]
	if !strings.HasPrefix(fmt.Sprint(name), "holdfast:drill:") {
		t.Errorf("the drill holds %q", name)
	}
	d.end()

	s3 := storeKinds[slices.IndexFunc(storeKinds, func(k storeKind) bool { return k.name == "s3" })]
	c.url = s3.start(t).url
	c.hold(t, "drill:9")
	c.drill(t, "--name drill --for 1ms").result()
	c.hold(t, "drill:8")
	c.run(t, 75, "drill --name drill")
}

func testDrillRecovery(t *testing.T, c cli) {
	d, server := c.drillOnRedis(t, "--ttl 1h")
	server.Freeze()
	d.await("interrupted", "")
	server.Thaw()
	d.await("recovered", "duration:float64")
	result := d.end()
	stalled, _ := result["stalled"].(float64)
	disturbed := stalled >= 1 || result["interruptions"] != 1.0
	if disturbed && result["severity"] == "unchecked" {
		t.Skipf("inconclusive: the machine was too busy for a clean drill: %v", result)
	}
	checkFields(t, result, "severity=fine")
}

func testDrillOutage(t *testing.T, c cli) {
	d, server := c.drillOnRedis(t, "--ttl 1h")
	server.Kill()
	d.await("interrupted", "")
	checkFields(t, d.end(), "severity=warning unfinished=true")
}

func testDrillTTL(t *testing.T, c cli) {
	d, server := c.drillOnRedis(t, "--ttl 5s")
	server.Freeze()
	d.await("interrupted", "")
	time.Sleep(5 * time.Second)
	server.Thaw()
	d.await("recovered", "")

	d.signal(syscall.SIGSTOP)
	time.Sleep(2 * time.Second)
	d.signal(syscall.SIGCONT)
	d.await("stalled", "duration:float64")
	checkFields(t, d.end(), "needed_ttl:float64 stalled:float64")
}

func testDrillErasure(t *testing.T, c cli) {
	soakOnly(t, slowDrill)
	const (
		kept      = "drill:1{29}" // One client holds it throughout.
		contended = "drill:25"    // The drill's clients take turns on it.
		visited   = "drill:26"    // Each new client locks it once.
	)
	s := hashKind.start(t)
	c.url = s.url
	server := s.servers[0]
	c.run(t, 0, "run", visited, "--", "true")
	s.raiseCounter(t, visited, tokenBase)
	d := c.drill(t, "--ttl 1h --name drill")

	// The drill's own holder would soon release the lock, and its waiters would not stay out.
	holder := c.hold(t, contended, "--ttl 1h --fair")
	must(t, holder.cmd.Process.Kill())
	<-holder.done
	// The waiters learn of this holder, and new clients get high tokens. Each holder also checks its lock
	// once, when it begins to listen for revocations.
	time.Sleep(5 * time.Second)

	// Holders may soon notice a loss of all data, but not that of one key.
	server.Do("DEL", "app:"+kept)
	d.await("second_holder", "name="+kept)
	server.Do("FLUSHALL")
	d.await("staying_out", "name="+contended)
	d.await("token_back", "name:string")
	checkFields(t, d.end(), "severity=critical")
	d.await("lost", "name:string error:string")
}

// A lock comes back after its release, as it does from a lagging replica.
func testDrillStranded(t *testing.T, c cli) {
	const name = "drill:3{29}" // The drill holds it for half of each second.
	d, server := c.drillOnRedis(t, "--ttl 1h --name drill")
	var hold any
	testutil.Eventually(t, "the lock is held", func() bool {
		hold = server.Do("DUMP", "app:"+name)
		return hold != nil
	})
	testutil.Eventually(t, "the released lock is restored", func() bool {
		_, err := server.TryDo("RESTORE", "app:"+name, time.Hour.Milliseconds(), hold)
		return err == nil
	})
	d.await("stranded", "name="+name)
	checkFields(t, d.end(), "severity=warning locks_stranded=1 longest_stranded:float64")
}

func testDrillQuarantine(t *testing.T, c cli) {
	soakOnly(t, slowDrill)
	quorum := stores.Named("redlock").StartWith(t, stores.Options{Defaults: true, Durable: true, MaxTTL: time.Minute})
	d := cli{c.bin, quorum.URL}.drill(t, "")
	for _, server := range quorum.Servers[:2] {
		server.Stop()
		server.Restart()
	}
	d.await("quarantine", "")
	d.end()
}
