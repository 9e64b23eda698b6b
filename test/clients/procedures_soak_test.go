//go:build soak && linux

package clients

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// The exit codes of the failover script.
const (
	masterReplaced = 0
	masterKept     = 1
	outcomeUnknown = 3
)

const linkWarning = "does not replicate yet"

// harms are the findings that a planned failover must not have. Calls may fail while the master changes.
var harms = []string{overlap, lostLease, strandedLock, idleHolder}

// The script's tests are not parallel, because it refuses servers that are slow to answer.
// The release check also runs some of them on other versions of Redis, and on Valkey.
func TestDocumentedFailoversCostNoLock(t *testing.T) {
	type trial struct {
		setup
		coordinated bool
	}
	sideBySide(t, map[string]trial{
		"down after 5 s":  {setup: setup{downAfter: 5 * time.Second}},
		"down after 10 s": {setup: setup{downAfter: 10 * time.Second}},
		"down after 30 s": {setup: setup{downAfter: 30 * time.Second}},
		"one replica":     {setup: setup{downAfter: 10 * time.Second, replicas: 1}},
		"coordinated":     {setup: setup{downAfter: 10 * time.Second}, coordinated: true},
	}, func(t *testing.T, c trial) {
		needRedis(t, 6, 2)
		procedure := func(d *deployment) { d.runScript("", masterReplaced, "has replaced") }
		if c.coordinated {
			needRedis(t, 9)
			procedure = func(d *deployment) { d.runCommands(documented(t, "sentinel.md", "sh", "COORDINATED")) }
		}
		c.advised = true
		d := deploy(t, c.setup)
		if c.replicas != 1 { // With one, the doctor asks for a second.
			d.checkDoctorIsContent()
		}
		copies := d.fullCopies()
		d.underLoad(true, func() { procedure(d) }).forbid(t, harms...)
		awaitSettled(t, d.group)
		if now := d.fullCopies(); now != copies {
			t.Errorf("the servers' counts of full copies went from %s to %s", copies, now)
		}
	})
}

// In this state, Valkey's COORDINATED blocks all writes for three minutes.
func TestFailoverScriptGivesUpOnAReplicaThatAwaitsItsCopy(t *testing.T) {
	needRedis(t, 6, 2)
	d := deploy(t, setup{replicas: 1})
	master, replica := d.group.Servers[0], d.group.Servers[1]
	d.underLoad(false, func() {
		master.Do("CONFIG", "SET", "repl-diskless-sync", "yes")
		master.Do("CONFIG", "SET", "repl-diskless-sync-delay", 600)
		replica.Wipe()
		replica.Restart()
		eventually(t, "the sentinel has examined the restarted replica", func() bool {
			r := fields(d.group.Sentinels[0].Do("SENTINEL", "REPLICAS", redistest.GroupName).([]any)[0])
			return r["flags"] == "slave" && r["runid"] == info(replica, "run_id")
		})
		began := time.Now()
		d.runScript("", masterKept, "has not caught up")
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("the script gave up after %v, want at most a third of the default TTL", took)
		}
	}).forbid(t, harms...)
}

func TestFailoverScriptSurvivesFaults(t *testing.T) {
	needRedis(t, 6, 2)
	completes := func(hook string) func(*deployment) {
		return func(d *deployment) {
			d.underLoad(true, func() { d.runScript(hook, masterReplaced, "has replaced") }).forbid(d, harms...)
		}
	}
	sideBySide(t, map[string]func(*deployment){
		"signals and a lost reply": completes(`for s in INT QUIT TSTP; do kill -$s -$SCRIPT; done; "$CLI" "$@" >/dev/null; exit 1`),
		"INPROG":                   completes(`"$CLI" "$@" >/dev/null`),
		"NOGOODSLAVE": func(d *deployment) {
			d.setPriority(d.group.Servers[1], "0")
			d.setPriority(d.group.Servers[2], "0")
			d.underLoad(false, func() { d.runScript("", masterKept, "NOGOODSLAVE") }).forbid(d, harms...)
		},
		"an abort, and a promotion after it": func(d *deployment) {
			chosen := d.group.Servers[1]
			d.setPriority(chosen, "1")
			d.underLoad(false, func() {
				d.runScript(fmt.Sprint("kill -STOP ", chosen.Pid()), masterKept, "stays the master\nwarning: the chosen replica may need a full copy")
				chosen.Thaw()
				eventually(d, "the replica has been promoted", func() bool { return info(chosen, "role") == "master" })
			}).forbid(d, harms...)
			if d.group.Master() != d.group.Servers[0] {
				d.Error("the master has changed after the abort")
			}
		},
		// The others replace the paused master, which can take longer than a lease survives.
		"the sentinel dies": func(d *deployment) {
			d.underLoad(true, func() {
				d.runScript(fmt.Sprintf(`"$CLI" "$@"; kill -KILL %d; exit`, d.group.Sentinels[0].Pid()), masterReplaced, "has replaced")
			}).forbid(d, overlap)
		},
		"the sentinel dies, and the others are patient": func(d *deployment) {
			awaitSettled(d, d.group)
			for _, s := range d.group.Sentinels {
				s.Do("SENTINEL", "SET", redistest.GroupName, "down-after-milliseconds", 600000)
			}
			d.runScript(fmt.Sprint("kill -KILL ", d.group.Sentinels[0].Pid()), outcomeUnknown, "the outcome is unknown")
		},
	}, func(t *testing.T, trial func(*deployment)) {
		trial(deploy(t, setup{downAfter: 5 * time.Second, advised: true}))
	})
}

func TestFailoverScriptChangesNothingIfItCannotStart(t *testing.T) {
	needRedis(t, 6, 2)
	type obstacle struct {
		put     func(g *redistest.Group)
		message string
	}
	sideBySide(t, map[string]obstacle{
		"a dead sentinel":  {func(g *redistest.Group) { g.Sentinels[0].Kill() }, "names no master"},
		"a silent peer":    {func(g *redistest.Group) { g.Sentinels[1].Freeze() }, "is not ready"},
		"a silent replica": {func(g *redistest.Group) { g.Servers[1].Freeze() }, "has not caught up"},
		"a replica that lags": {func(g *redistest.Group) {
			g.DisconnectReplicas(g.Servers[0])
			g.Servers[0].Do("SET", "k", "v")
		}, "has not caught up"},
		"another sentinel's failover": {func(g *redistest.Group) {
			g.Servers[1].Freeze()
			g.Servers[2].Freeze()
			g.Sentinels[1].Do("SENTINEL", "FAILOVER", redistest.GroupName)
		}, "is not ready"},
		"another run": {func(g *redistest.Group) {
			g.Servers[0].Do("CONFIG", "SET", "repl-ping-replica-period", 1000000)
		}, "another run"},
		"a password is missing": {func(g *redistest.Group) { g.Servers[0].Do("CONFIG", "SET", "requirepass", "secret") }, "NOAUTH"},
	}, func(t *testing.T, o obstacle) {
		d := deploy(t, setup{})
		awaitSettled(t, d.group)
		o.put(d.group)
		d.runScript("", masterKept, o.message)
	})
}

func TestFailoverScriptUsesPasswordsAndTLS(t *testing.T) {
	needRedis(t, 6, 2)
	g := redistest.StartGroup(t, redistest.Spec{Defaults: true, TLS: true, Password: "of the sentinels", ACL: []string{"admin on >secret +@all"}})
	d := &deployment{site: siteAt(t, g.URL(), root, t.TempDir()), group: g}
	old := awaitSettled(t, g)
	tls := fmt.Sprintf("--tls --cacert %s --cert %s --key %s", old.CAFile(), old.CertFile(), old.KeyFile())
	d.env = append(d.env, "SERVER_PASSWORD=secret", "SERVER_OPTIONS=--user admin "+tls, "SENTINEL_PASSWORD=of the sentinels", "SENTINEL_OPTIONS="+tls)
	d.env = append(d.env, "REDISCLI_AUTH=of another server", "VALKEYCLI_AUTH=of another server")
	d.runScript("", masterReplaced, "has replaced")
}

func TestFailoverScriptUsesOnlyTheDocumentedPermissions(t *testing.T) {
	needRedis(t, 6, 2)
	sideBySide(t, map[string]func(*deployment){
		"a failover": func(d *deployment) { d.runScript("", masterReplaced, "has replaced") },
		"an abort": func(d *deployment) {
			d.runScript(fmt.Sprint("kill -STOP ", d.group.Servers[1].Pid()), masterKept, "no replica was promoted")
		},
	}, func(t *testing.T, trial func(*deployment)) {
		d := deploy(t, setup{replicas: 1})
		d.addDocumentedUser("docs/stores/sentinel.md", "script")
		d.env = append(d.env, "SERVER_PASSWORD=secret", "SERVER_OPTIONS=--user limited", "SENTINEL_PASSWORD=secret", "SENTINEL_OPTIONS=--user limited")
		old := awaitSettled(t, d.group)
		trial(d)
		for _, s := range []*redistest.Server{old, d.group.Sentinels[0]} {
			if refusals := fmt.Sprint(s.Do("ACL", "LOG")); strings.Contains(refusals, "limited") {
				t.Errorf("%s has refused a command: %s", s.Addr(), refusals)
			}
		}
	})
}

func TestFailoverScriptReportsAPauseThatItCannotEnd(t *testing.T) {
	needRedis(t, 7, 0)
	d := deploy(t, setup{replicas: 1})
	awaitSettled(t, d.group).Do("ACL", "SETUSER", "default", "-client|unpause")
	d.group.Servers[1].Freeze()
	d.runScript("", outcomeUnknown, "is still paused")
}

func TestFailoverScriptWarnsIfTheOldMasterCannotReplicate(t *testing.T) {
	needRedis(t, 6, 2)
	d := deploy(t, setup{replicas: 1})
	awaitSettled(t, d.group).Do("CONFIG", "SET", "masterauth", "wrong")
	d.runScript("", masterReplaced, linkWarning)
}

// This is the control for the workload and its checks.
func TestPlainFailoverOfOwnClientsIsCaught(t *testing.T) {
	t.Parallel()
	d := deploy(t, setup{})
	var holders []holder
	for i := range 5 {
		holders = append(holders, d.startHolder(fmt.Sprint("client ", i), holderProgram(t)+" own"))
	}
	v := failOverUnderLoad(t, d.group, holders, func(*redistest.Server) bool {
		d.group.Sentinels[0].Do("SENTINEL", "FAILOVER", redistest.GroupName)
		return true
	})
	if t.Log(v); len(v.findings[lostLease]) == 0 || len(v.findings[strandedLock]) == 0 {
		t.Error("want lost leases and stranded locks")
	}
}

func needRedis(t *testing.T, version ...int) {
	stores.SkipUnlessSelected(t, "redis")
	testutil.NeedCommand(t, "redis-cli")
	servertest.Program(t, "HOLDFAST_REDIS_SERVER", "redis-server")
	if !redistest.AtLeast(version...) {
		t.Skipf("not applicable: it needs a server of version %v or later", version)
	}
}

// underLoad runs a procedure among clients that connect in each way.
func (d *deployment) underLoad(changesMaster bool, procedure func()) verdict {
	proxy := d.startProxy()
	program, proxied := holderProgram(d), commandSite(d.T, d.proxyURL(proxy))
	holders := []holder{
		d.startHolder("Sentinel URL", program+" url"),
		proxied.startHolder("proxy 1", program+" url"),
		d.startHolder("own client", program+" own"),
		proxied.startHolder("proxy 2", program+" url"),
	}
	return failOverUnderLoad(d, d.group, holders, func(old *redistest.Server) bool {
		procedure()
		if changesMaster {
			d.awaitProxy(proxy, d.awaitSuccessor(old))
		}
		return changesMaster
	})
}

func (d *deployment) checkDoctorIsContent() {
	locks, err := holdfast.Open(d.Context(), stores.WithParam(d.url, "ttl=80s"), nil) // as the page on Sentinel says
	servertest.Check(d, err)
	defer locks.Close(d.Context())
	findings, err := locks.Diagnose(d.Context())
	servertest.Check(d, err)
	for _, f := range findings {
		if f.Severity == driver.Warning || f.Severity == driver.Critical {
			d.Errorf("a remedy has not been applied: %+v", f)
		}
	}
}

func (d *deployment) fullCopies() (counts string) {
	for _, s := range d.group.Servers {
		counts += "[" + info(s, "sync_full") + "]"
	}
	return counts
}

// runScript runs the failover script on the first sentinel, and checks its result. The shell
// code in hook runs before its SENTINEL FAILOVER, with that command in "$CLI" "$@" and the
// script's process group in $SCRIPT.
func (d *deployment) runScript(hook string, code int, message string) {
	old, leader := d.group.Servers[0], d.group.Sentinels[0]
	pings := fmt.Sprint(old.Do("CONFIG", "GET", "repl-ping-replica-period"))

	cmd := d.command(fmt.Sprintf(`CLI=%s SCRIPT=$$ PATH=%s exec "$ROOT/scripts/sentinel-failover.sh" %s %s`, serversCLI(d), d.scriptPath(hook), leader.Addr(), redistest.GroupName))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	began := time.Now()
	out, _ := cmd.CombinedOutput()
	d.Logf("the script took %v", time.Since(began).Round(time.Millisecond))
	if got := cmd.ProcessState.ExitCode(); got != code || !strings.Contains(string(out), message) {
		d.Fatalf("the script exited with %d, want %d and %q:\n%s", got, code, message, out)
	}
	if hook == "" && message != linkWarning && strings.Contains(string(out), "warning") {
		d.Errorf("the script has warned without a fault:\n%s", out)
	}

	d.checkWrite(old, code)
	if now := fmt.Sprint(old.Do("CONFIG", "GET", "repl-ping-replica-period")); now != pings {
		d.Errorf("the script has changed %s to %s", pings, now)
	}
	if reply, err := leader.TryDo("SENTINEL", "MASTER", redistest.GroupName); err != nil {
		d.group.Sentinels = d.group.Sentinels[1:] // The test has killed it.
	} else if timeout := fields(reply)["failover-timeout"]; timeout != "180000" {
		d.Errorf("the script has left failover-timeout at %v", timeout)
	}
}

// serversCLI returns the path of valkey-cli if the servers are Valkey's, or else that of redis-cli.
func serversCLI(tb testing.TB) string {
	name := "redis-cli"
	if dir, ok := strings.CutSuffix(os.Getenv("HOLDFAST_REDIS_SERVER"), "valkey-server"); ok {
		name = dir + "valkey-cli"
	}
	path, err := exec.LookPath(name)
	servertest.Check(tb, err)
	return path
}

// scriptPath returns a folder with only the programs that the script needs. On Valkey, it has no redis-cli.
func (d *deployment) scriptPath(hook string) string {
	bin, cli := d.TempDir(), serversCLI(d)
	programs := []string{"awk", "date", "grep", "paste", "sed", "sleep", "timeout"}
	if hook == "" {
		programs = append(programs, cli)
	} else {
		wrapper := servertest.WriteFile(d, bin, filepath.Base(cli), "#!/bin/sh", `case "$*" in *"SENTINEL FAILOVER"*) `+hook+`;; esac`, `exec "$CLI" "$@"`)
		servertest.Check(d, os.Chmod(wrapper, 0o700))
	}
	for _, name := range programs {
		path, err := exec.LookPath(name)
		servertest.Check(d, err)
		servertest.Check(d, os.Symlink(path, filepath.Join(bin, filepath.Base(name))))
	}
	return bin
}

// checkWrite checks that the old master accepts, refuses or delays a write, as the script's exit code says.
func (d *deployment) checkWrite(old *redistest.Server, code int) {
	began := time.Now()
	_, err := old.TryDo("DEL", "nothing")
	took := time.Since(began)
	if paused := took > 3*time.Second; paused != (code == outcomeUnknown) {
		d.Errorf("a write to the old master took %v", took)
	}
	if refused := err != nil && strings.Contains(err.Error(), "READONLY"); refused != (code == masterReplaced) {
		d.Errorf("a write to the old master: %v", err)
	}
}

// localCommand matches a command that can reach only the test's servers.
var localCommand = regexp.MustCompile(`^valkey-cli -h 127\.0\.0\.1 -p \d+( \w+)+$`)

// runCommands runs lines of valkey-cli on the first server and the first sentinel.
func (d *deployment) runCommands(lines string) {
	at := func(s *redistest.Server) string { return "-h 127.0.0.1 -p " + servertest.Port(s.Addr()) }
	local := strings.NewReplacer("-h master.example -p 6379", at(d.group.Servers[0]), "-h sentinel.example -p 26379", at(d.group.Sentinels[0]))
	for line := range strings.SplitSeq(strings.TrimSpace(local.Replace(lines)), "\n") {
		if !localCommand.MatchString(line) {
			d.Fatalf("%q is not a command for the test's servers", line)
		}
		if reply := d.run("PATH=" + d.scriptPath("") + " " + line); reply != "OK\n" {
			d.Fatalf("%s: %s", line, reply)
		}
	}
}
