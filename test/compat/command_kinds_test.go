//go:build linux || darwin || freebsd

package compat

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func testKindFlags(t *testing.T, c cli) {
	const wait = " --wait 1s --no-wait --held-exit 3 -n -w 1 -E 3 --timeout 1 --nonblock --nb --conflict-exit-code 3"
	for _, line := range []string{
		"run --also other --shared --read -s --write --exclusive -x --limit 2 --permits 2 --every 1d --fair" + wait,
		"run --break-deadlock --no-group-signals --nonblocking --ttl 5min --max-hold 1w",
		"elect --value text --ttl 1m --label text --kill-grace 1s --no-group-signals",
		"leader --watch",
		"acquire --ttl 1m --label text --fair" + wait, "renew --ttl 1m", "release",
		"latch set", "latch down", "latch wait" + wait,
		"ls --all -a", "unlock --reset", "init --new-quorum --print",
	} {
		c.run(t, 0, line+" --help --system --quiet --json --store", c.url)
	}
	c.run(t, 0, "serve --listen 127.0.0.1:0 --allow-revoke --refresh 1s --tls-cert file --tls-key file --demo --help --system --quiet --store", c.url)
}

func testFlockSyntax(t *testing.T, c cli) {
	c.hold(t, "held", "-s")
	c.run(t, 0, "run -n -s held true")
	c.run(t, 1, "run -n -E 1 -s -x held true")
	c.run(t, 75, "run -w 0 held true")
	c.run(t, 3, "run -w 60 unused-name -c", "exit 3")
	c.run(t, 3, "run unused-name --command", "exit 3")
}

func testKindExitCodes(t *testing.T, c cli) {
	c.hold(t, "held")
	c.hold(t, "permits", "--limit 1")
	c.run(t, 0, "latch set closed 1")
	c.run(t, 0, "latch set open 0")
	for line, code := range map[string]int{
		"latch wait open":                           0,
		"latch down open":                           0,
		"elect free -- false":                       1,
		"latch wait --no-wait --held-exit 3 closed": 3,
		"run --shared --write free -- true":         64,
		"acquire free":                              64,
		"release hf1_malformed":                     64,
		"leader free":                               66,
		"show closed":                               66,
		"latch wait --wait 1s closed":               74,
		"latch wait --no-wait closed":               75,
		"latch set closed 2":                        75,
		"acquire --ttl 1h --no-wait held":           75,
		"run --limit 1 --no-wait permits -- true":   75,
		"run --limit 2 permits -- true":             77,
		"run permits -- true":                       77,
	} {
		c.run(t, code, line)
	}

	server := redistest.Start(t, redistest.Spec{})
	c.run(t, 69, "serve --listen", server.Addr()) // in use

	// The command cannot know that its request was dropped.
	link := redistest.NewLink(t, server.Addr())
	c.url = "redis://" + link.Addr() + "?timeout=1m"
	link.DropRequests("hf:update")
	p := c.start(t, "latch set latch 1")
	link.WaitRequest(t, "hf:update")
	must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	p.wait(t, 70)
}

// first returns the first element of a JSON array.
func first(t *testing.T, value any) object {
	t.Helper()
	list, _ := value.([]any)
	if len(list) == 0 {
		t.Fatalf("got %v, want a list with an element", value)
	}
	o, _ := list[0].(object)
	return o
}

// refusal returns the event with which a run gives up at once.
func (c cli) refusal(t *testing.T, flags string) object {
	t.Helper()
	return c.run(t, 75, "run --json --no-wait "+flags+" job -- true").event(t, "held")
}

func testSharedJSON(t *testing.T, c cli) {
	reader := c.hold(t, "job", "--shared")
	c.hold(t, "job", "--shared")
	checkFields(t, reader.event(t, "acquired"), "kind=read")
	checkFields(t, c.refusal(t, ""), "kind=read readers=2")
	c.enqueue(t, "job", "--write")
	checkFields(t, c.refusal(t, "--shared"), "writer_waiting=true")
	shown := c.show(t, "job")
	checkFields(t, shown, "kind=read state=held")
	checkFields(t, first(t, shown["queue"]), "kind=write")
	checkFields(t, first(t, shown["queue"])["client"], holderFields)
	revoked := c.run(t, 0, "unlock --quiet --json --now --owner", shown["fingerprint"].(string), "job")
	checkFields(t, revoked.withField(t, "state"), "state=free readers=1")
}

func testPermitJSON(t *testing.T, c cli) {
	holder := c.hold(t, "job", "--limit 3 --permits 2")
	checkFields(t, holder.event(t, "acquired"), "kind=permit permits=2")
	checkFields(t, c.listed(t, "job"), "kind=permit permits=2 permits_in_use=2 limit=3")
	checkFields(t, c.refusal(t, "--limit 3 --permits 3"), "kind=permit permits=3 permits_in_use=2 limit=3 holders=1")
	c.enqueue(t, "job", "--limit 3 --permits 3")
	checkFields(t, c.refusal(t, "--limit 3"), "waiters_ahead=true")
	checkFields(t, first(t, c.show(t, "job")["queue"]), "kind=permit permits=3")
}

// testReservedJSON frees a lock without a release, so that nothing hands it to its waiter.
func testReservedJSON(t *testing.T, c cli) {
	s, f := load(t, v020, v020.fixtures(), postgresKind)
	s.resume(t, f)
	s.format.(sqlFormat).exec(t, "UPDATE holdfast_locks SET state = 'free' WHERE name = 'mutex-queue'")
	c.url = s.url
	shown := c.run(t, 66, "show --json mutex-queue").event(t, "error")
	checkFields(t, shown, "reserved=true")
	checkFields(t, first(t, shown["queue"]), "kind=mutex")
	checkFields(t, c.run(t, 75, "run --json --fair --no-wait mutex-queue -- true").event(t, "held"), "reserved=true")
}

func testAlso(t *testing.T, c cli) {
	p := c.run(t, 0, "run --json b --also a -- sh -c", `printf '{"env":"%s %s"}\n' "$HOLDFAST_NAME" "$HOLDFAST_TOKENS"`)
	token := func(name string) int64 { return int64(find(p.objects(t), "name", name)["token"].(float64)) }
	if got, want := p.withField(t, "env")["env"], fmt.Sprint("b ", token("b"), " ", token("a")); got != want {
		t.Errorf("the job's name and tokens are %q, want %q", got, want)
	}
}

const leaderFields = "value=address token:float64 host:string pid:float64"

func testLeaderJSON(t *testing.T, c cli) {
	p := c.start(t, "elect --json --ttl 1h --value address job -- cat")
	p.event(t, "started")
	leader := c.run(t, 0, "leader --json job").withField(t, "leader")
	checkFields(t, leader, "name=job")
	checkFields(t, leader["leader"], leaderFields)
	checkFields(t, c.listed(t, "job")["leader"], leaderFields)
	if got := readFile(t, c.run(t, 0, "leader job").output); got != "address\n" {
		t.Errorf("leader printed %q, want only the value", got)
	}
	c.run(t, 0, "unlock --yes job")
	p.event(t, "campaigning")
}

const lastRunFields = "outcome=failed details:string started:time took:float64 period=86400 due:time token:float64 host:string pid:float64"

func testEveryJSON(t *testing.T, c cli) {
	c.run(t, 1, "run --every 1d job -- sh -c", "sleep 0.01; exit 1")
	checkFields(t, c.run(t, 0, "run --json --every 1d job -- sleep 1").event(t, "skipped"), "name=job due:time")
	listed := c.run(t, 0, "ls --all --json").withField(t, "last_run")
	checkFields(t, listed, "name=job kind=once state=failed")
	checkFields(t, listed["last_run"], lastRunFields)
	checkFields(t, c.run(t, 66, "show --json job").event(t, "error")["last_run"], lastRunFields)
	checkFields(t, c.run(t, 0, "unlock --quiet --json --yes --reset job").withField(t, "state"), "kind=once state=forgotten")
}

func testLatchJSON(t *testing.T, c cli) {
	state := func(line string) object { return c.run(t, 0, line).withField(t, "state") }
	checkFields(t, state("latch set --json job 3"), "name=job kind=latch state=closed count=3")
	checkFields(t, state("latch down --json job"), "state=closed count=2")
	checkFields(t, state("ls --all --json"), "name=job kind=latch state=closed count=2")
	checkFields(t, c.run(t, 66, "show --json job").event(t, "error"), "count=2")
	checkFields(t, c.run(t, 75, "latch wait --json --no-wait job").event(t, "held"), "name=job count=2")
	waiter := c.start(t, "latch wait --json job")
	checkFields(t, waiter.event(t, "waiting"), "name=job count=2")
	checkFields(t, state("unlock --quiet --json --yes job"), "kind=latch state=open")
	waiter.wait(t, 0)
	checkFields(t, waiter.withField(t, "state"), "kind=latch state=open")
}

func testHandleJSON(t *testing.T, c cli) {
	acquired := c.run(t, 0, "acquire --json --ttl 1h job").withField(t, "handle")
	checkFields(t, acquired, "name=job token:float64 handle:string")
	checkFields(t, c.listed(t, "job")["holder"], "detached=true")
	handle := acquired["handle"].(string)
	checkFields(t, c.run(t, 0, "renew --json", handle).withField(t, "until"), "name=job token:float64 until:time")
	checkFields(t, c.run(t, 0, "release --json", handle).withField(t, "token"), "name=job token:float64")
	c.run(t, 76, "renew", handle)
	c.run(t, 76, "release", handle)
	cli{"sh", c.url}.run(t, 0, "-c", `"$0" acquire --ttl 1h job | "$0" release -`, c.bin)
}

func testInitJSON(t *testing.T, c cli) {
	checkFields(t, c.run(t, 0, "init --json").withField(t, "ready"), "ready=true store=sqlite location:string")
}

const memberFields = "host:string pid:float64 program:string label:string owner:string holds:string waits_for:string kind=mutex since:time nested_pid:float64"

// withFixture points c at a SQLite store that has every kind of lock, and a deadlock.
func (c cli) withFixture(t *testing.T) cli {
	s, f := load(t, v020, v020.fixtures(), sqliteKind)
	s.resume(t, f)
	return cli{c.bin, s.url}
}

func testDeadlockJSON(t *testing.T, c cli) {
	c = c.withFixture(t)
	checkFields(t, first(t, c.listed(t, "left")["deadlock"]), memberFields)
	checkFields(t, first(t, c.show(t, "left")["deadlock"]), memberFields)
}

// startDeadlock starts runs that hold "left" and "right". Each then waits for the other's lock
// in a nested run with the given flags.
func startDeadlock(t *testing.T, c cli, flags string) (runs []*process) {
	for _, names := range []string{"left right", "right left"} {
		outer, inner, _ := strings.Cut(names, " ")
		job := `read line; exec "$0" run --json ` + flags + " " + inner + " -- true"
		p := c.start(t, "run --json --ttl "+longTTL.String(), outer, "--", "sh", "-c", job, c.bin)
		p.event(t, "started")
		runs = append(runs, p)
	}
	for _, p := range runs {
		must(t, p.stdin.Close())
	}
	return runs
}

func testBreakDeadlock(t *testing.T, c cli) {
	if !testutil.Soak {
		t.Skip("not applicable: a deadlock takes seconds to find, so only the soak waits for one")
	}
	runs := startDeadlock(t, c, "--break-deadlock")
	if runs[0].exitCode(t) == 0 {
		runs[0], runs[1] = runs[1], runs[0]
	}
	runs[0].wait(t, 71)
	runs[1].wait(t, 0)
	checkFields(t, first(t, runs[0].event(t, "deadlocked")["deadlock"]), memberFields)
}
