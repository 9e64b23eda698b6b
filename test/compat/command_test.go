//go:build linux || darwin || freebsd

package compat

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestCommand runs each of commandTests on a new SQLite store.
func TestCommand(t *testing.T) {
	t.Parallel()
	bin := currentCommand(t)
	for name, test := range commandTests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, cli{bin, sqliteKind.start(t).url})
		})
	}
}

// commandTests pin the command's interface. A change that fails one needs an upgrade step in the
// changelog, if the manual shows what has changed.
var commandTests = map[string]func(*testing.T, cli){
	"flags": testFlags, "exit-codes": testExitCodes, "run-json": testRunJSON, "lock-json": testLockJSON,
	"redis-json": testRedisJSON, "doctor": testDoctor, "planned-failover-check": testPlannedFailoverCheck,
	"cluster-failover-time": testClusterFailoverTime,

	"agent-api": testAgentAPI, "agent-batches": testAgentBatches, "private-agent": testPrivateAgent, "group-json": testGroupJSON,
	"agent-features": testAgentFeatures, "agent-labels": testAgentLabels, "agent-ticks": testAgentTicks,

	"service-flags": testServiceFlags, "cron-names": testCronNames, "cron-json": testCronJSON, "reboot": testReboot,

	"drill": testDrill, "drill-names": testDrillNames, "drill-recovery": testDrillRecovery, "drill-outage": testDrillOutage,
	"drill-ttl": testDrillTTL, "drill-erasure": testDrillErasure, "drill-stranded": testDrillStranded,
	"drill-quarantine": testDrillQuarantine,

	"job-flags": testJobFlags, "tick-events": testTickEvents, "job-json": testJobJSON, "watch-json": testWatchJSON,
	"unrecognized-data": testUnrecognizedData, "console-jobs": testConsoleJobs,

	"kind-flags": testKindFlags, "flock-syntax": testFlockSyntax, "kind-exit-codes": testKindExitCodes,
	"shared-json": testSharedJSON, "permit-json": testPermitJSON, "reserved-json": testReservedJSON, "also": testAlso,
	"leader-json": testLeaderJSON, "every-json": testEveryJSON, "latch-json": testLatchJSON, "handle-json": testHandleJSON,
	"init-json": testInitJSON, "deadlock-json": testDeadlockJSON, "break-deadlock": testBreakDeadlock,

	"job-selection": testJobSelection, "console-replicas": testConsoleReplicas, "crontab-digest": testCrontabDigest,
	"repair": testRepair, "overdue-tick": testOverdueTick, "orphans-and-refusals": testOrphansAndRefusals,
	"overdue-manual-run": testOverdueManualRun, "ticks-missed-before-a-manual-run": testTicksMissedBeforeAManualRun,
	"key-of-missed-ticks": testKeyOfMissedTicks,

	"failure-flags": testFailureFlags, "pauses-and-manual-runs": testPausesAndManualRuns, "cron-reports": testCronReports,
	"job-state-json": testJobStateJSON, "staying-out": testStayingOut, "requests": testRequests, "ping": testPing,
	"silent-holder": testSilentHolder,

	"epoch": testEpoch, "claims": testClaims,

	"console-routes": testConsoleRoutes, "console-json": testConsoleJSON,

	"redis-urls": testRedisURLs, "other-clients-urls": testOtherClientsURLs, "postgres-urls": testPostgresURLs,
	"mysql-urls": testMySQLURLs, "zookeeper-urls": testZooKeeperURLs, "etcd-urls": testEtcdURLs,
	"postgres-driver-urls": testPostgresDriverURLs, "ory-pool-url": testOryPoolURL, "mysql-driver-urls": testMySQLDriverURLs,
	"kubernetes-urls": testKubernetesURLs, "s3-urls": testS3URLs, "mongodb-urls": testMongoDBURLs,
	"encoded-urls": testEncodedURLs, "python-and-node-urls": testPythonAndNodeURLs, "python-tls-urls": testPythonTLSURLs,
	"ttl-url": testTTLURL,
}

func testFlags(t *testing.T, c cli) {
	for _, line := range []string{
		"-h", "--help", "help run", "-v", "--version", "version",
		"completion bash", "completion fish", "completion powershell", "completion zsh --no-descriptions",
	} {
		c.run(t, 0, line)
	}
	// With --help, flags are parsed but no store is opened.
	for _, line := range []string{
		"run --wait 1s --no-wait --ttl 1m --max-hold 1h --at-least 1s --label text",
		"run --on-lost kill --kill-grace 1s --held-exit 3",
		"run --on-lost warn",
		"unlock --now --yes --owner 0123456789abcdef --token 1",
		"ls", "show", "doctor",
	} {
		c.run(t, 0, line+" --help --system --quiet --json --store", c.url)
	}
	c.run(t, 64, "run --help --unknown")
}

func testExitCodes(t *testing.T, c cli) {
	c.hold(t, "held")
	for line, code := range map[string]int{
		"run free -- true":                         0,
		"run free -- false":                        1,
		"run --no-wait --held-exit 3 held -- true": 3,
		"unknown":                     64,
		"run --ttl soon free -- true": 64,
		"unlock held":                 64,
		"show free":                   66,
		"unlock --yes free":           66,
		"run --wait 3s held -- true":  74,
		"run --no-wait held -- true":  75,
		"unlock --token 1 held":       75,
		"run free -- ./RELEASES":      126,
		"run free -- ./missing":       127,
	} {
		c.run(t, code, line)
	}
	c.run(t, 143, "run free -- sh -c", "kill -TERM $$")

	server := redistest.Start(t, redistest.Spec{Unix: true, Password: "secret"})
	for _, line := range []string{"run free -- true", "ls", "show free", "unlock --yes free", "doctor"} {
		cli{c.bin, "redis+unix://" + server.Socket() + ".missing"}.run(t, 69, line)
		cli{c.bin, "redis+unix://" + server.Socket() + "?timeout=1m"}.run(t, 77, line)
	}
}

// checkFields checks a JSON object against a list of NAME:TYPE and NAME=VALUE.
// Further fields are allowed.
func checkFields(t *testing.T, value any, fields string) {
	t.Helper()
	o, _ := value.(object)
	for field := range strings.FieldsSeq(fields) {
		name := field[:strings.IndexAny(field, ":=")]
		kind := fmt.Sprintf("%T", o[name])
		if _, err := time.Parse(time.RFC3339, fmt.Sprint(o[name])); err == nil {
			kind = "time"
		} else if _, ok := o[name].([]any); ok {
			kind = "list"
		}
		if field != name+":"+kind && field != fmt.Sprintf("%s=%v", name, o[name]) {
			t.Errorf("no field %s in %v", field, value)
		}
	}
}

const (
	holderFields = "host:string pid:float64 program:string label:string owner:string since:time"
	lockFields   = "name=job kind=mutex token:float64 fingerprint:string"
	heldFields   = lockFields + " state=held until:time left:float64 waiters:float64"
)

func testRunJSON(t *testing.T, c cli) {
	holder := c.hold(t, "job")
	checkFields(t, c.run(t, 75, "run --json --no-wait job -- true").event(t, "held"), "name=job code=75")
	waiter := c.start(t, "run --json --ttl 1h job -- cat")
	checkFields(t, waiter.event(t, "waiting")["holder"], holderFields)
	holder.release(t)
	checkFields(t, holder.event(t, "exited"), "name=job code=0 held:float64")
	checkFields(t, holder.event(t, "released"), "name=job token:float64")
	checkFields(t, waiter.event(t, "acquired"), "time:time name=job token:float64 waited:float64")
	checkFields(t, waiter.event(t, "started"), "name=job token:float64 pid:float64")
	c.run(t, 0, "unlock --yes job")
	waiter.wait(t, 76)
	checkFields(t, waiter.event(t, "lost"), "name=job token:float64 message:string")
	checkFields(t, waiter.event(t, "signal"), "name=job signal=SIGTERM")
	checkFields(t, c.run(t, 127, "run --json job -- ./missing").event(t, "error"), "code=127 message:string")

	nested := c.run(t, 0, "run job --", c.bin, "run", "--json", "job", "--", "true")
	checkFields(t, nested.event(t, "nested"), "name=job token:float64")
	const script = `printf '{"name":"%s","token":%s,"held":%s}\n' "$HOLDFAST_NAME" "$HOLDFAST_TOKEN" "$HOLDFAST_HELD"`
	env := c.run(t, 0, "run job -- sh -c", script).objects(t)[0]
	checkFields(t, env, "name=job token:float64")
	checkFields(t, env["held"].([]any)[0], "name=job token:float64 owner:string")
}

func (c cli) show(t *testing.T, name string) object {
	t.Helper()
	return find(c.run(t, 0, "show --quiet --json", name).objects(t), "name", name)
}

func testLockJSON(t *testing.T, c cli) {
	holder := c.hold(t, "job")
	checkFields(t, c.listed(t, "job"), heldFields)
	shown := c.show(t, "job")
	checkFields(t, shown, heldFields+" store=sqlite scope:string")
	checkFields(t, shown["holder"], holderFields)
	holder.release(t)

	c.run(t, 0, "run --at-least 1h job -- true")
	shown = c.show(t, "job")
	checkFields(t, shown, "state=resting")
	checkFields(t, shown["holder"], "resting=true")
	checkFields(t, c.run(t, 0, "unlock --quiet --json --yes --now job").objects(t)[0], lockFields+" state=free")
}

// testRedisJSON covers the fields that SQLite never sets.
func testRedisJSON(t *testing.T, c cli) {
	s := quorumKind.start(t)
	c.url = s.url + "&layout=string"
	for _, server := range s.servers {
		server.Do("SET", "app:job", "revoked:other-library", "EX", 3600)
	}
	s.servers[1].Do("ACL", "SETUSER", "default", "off")
	s.servers[2].Do("ACL", "SETUSER", "default", "off")
	checkFields(t, c.show(t, "job"), "store=quorum key=app:job state=revoked foreign=true votes:string unsure=true")
}

func testDoctor(t *testing.T, c cli) {
	// Some findings depend on the machine, so the worst one decides which code to expect.
	doctor := func(url string) []object {
		p := cli{c.bin, url}.start(t, "doctor --json")
		got, want := p.exitCode(t), 0
		findings := p.objects(t)
		for i, severity := range []string{"unchecked", "warning", "critical"} {
			if find(findings, "severity", severity) != nil {
				want = []int{3, 1, 2}[i]
			}
		}
		if got != want {
			t.Errorf("exit code %d, want %d for %v", got, want, findings)
		}
		return findings
	}
	for severity, url := range map[string]string{
		"fine":      c.url,
		"warning":   hashKind.start(t).url,
		"unchecked": redistest.Start(t, redistest.Spec{AOF: true, ACL: []string{"default on nopass ~* &* +@all -config"}}).URL() + "?timeout=1m",
	} {
		checkFields(t, find(doctor(url), "severity", severity), "check:string found:string")
	}
	s := quorumKind.start(t)
	c.url = s.url
	c.run(t, 0, "run job -- true")
	for _, server := range s.servers {
		server.Do("CONFIG", "SET", "maxmemory", "1gb")
		server.Do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
	}
	eviction := find(doctor(s.url), "check", "eviction")
	checkFields(t, eviction, "severity=critical node:string found:string risk:string remedy:string")
	settings, _ := eviction["settings"].([]any)
	if len(settings) == 0 {
		t.Fatalf("no settings in %v", eviction)
	}
	checkFields(t, settings[0], "where:string line:string")
}

func testPlannedFailoverCheck(t *testing.T, c cli) {
	s := hashKind.start(t)
	subscribe(t, s.servers[0], "__sentinel__:hello") // as a sentinel does
	p := cli{c.bin, s.url}.start(t, "doctor --json")
	p.exitCode(t) // It depends on the machine.
	checkFields(t, find(p.objects(t), "check", "planned-failover"), "severity=warning found:string risk:string remedy:string")
}

func testClusterFailoverTime(t *testing.T, c cli) {
	soakOnly(t, "a cluster takes seconds to start")
	c.url = "redis+cluster://" + strings.Join(redistest.SharedCluster(t).Addrs(), ",") + "?timeout=1m"
	p := c.start(t, "doctor --json")
	p.exitCode(t) // It depends on the machine.
	checkFields(t, find(p.objects(t), "check", "failover-time"), "severity:string found:string")
}
