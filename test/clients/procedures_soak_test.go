//go:build soak && linux

package clients

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
)

// The release check also runs this test on other versions of Redis, and on Valkey.
func TestDocumentedFailoversProtectOwnClients(t *testing.T) {
	t.Parallel()
	for name, p := range map[string]struct {
		command, server string
		version         []int
	}{
		"pause":       {"CLIENT PAUSE", "Redis 6.2", []int{6, 2}},
		"coordinated": {"COORDINATED", "Valkey 9", []int{9}},
	} {
		t.Run(name, func(t *testing.T) {
			script := documentedFailover(t, p.command)
			servertest.Program(t, "HOLDFAST_REDIS_SERVER", "redis-server")
			if !redistest.AtLeast(p.version...) {
				t.Skipf("not applicable: it needs %s or later", p.server)
			}
			failOverOwnClients(t, script).forbid(t, overlap, lostLease, strandedLock, idleHolder)
		})
	}
}

// This is the control for the workload and its checks.
func TestPlainFailoverOfOwnClientsIsCaught(t *testing.T) {
	v := failOverOwnClients(t, "redis-cli -h sentinel.example -p 26379 SENTINEL FAILOVER mymaster")
	if t.Log(v); len(v.findings[lostLease]) == 0 || len(v.findings[strandedLock]) == 0 {
		t.Error("want lost leases and stranded locks")
	}
}

// documentedFailover returns the shell block of the Redis page that has a command.
func documentedFailover(t *testing.T, command string) string {
	page, err := os.ReadFile(root + "/docs/stores/redis.md")
	servertest.Check(t, err)
	_, section, _ := strings.Cut(string(page), "\n### Planned failover\n")
	section, _, _ = strings.Cut(section, "\n##")
	for _, block := range fencedBlocks(section, "sh") {
		if strings.Contains(block, command) {
			return block
		}
	}
	t.Fatalf("the section on planned failover in docs/stores/redis.md has no block with %s", command)
	return ""
}

// localCommand matches a command that can reach only the test's servers.
var localCommand = regexp.MustCompile(`^redis-cli -h 127\.0\.0\.1 -p \d+( \w+)+$`)

// failOverOwnClients runs the commands of script while programs lock through their own go-redis clients.
func failOverOwnClients(t *testing.T, script string) verdict {
	stores.SkipUnlessSelected(t, "redis")
	testutil.NeedCommand(t, "redis-cli")
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{Defaults: true})
	s := siteAt(t, g.URL(), root, t.TempDir())
	var holders []holder
	for i := range 5 {
		holders = append(holders, s.startHolder(fmt.Sprint("client ", i), holderProgram(t)+" own"))
	}
	return failOverUnderLoad(t, g, holders, func(master *redistest.Server) {
		at := func(s *redistest.Server) string { return "-h 127.0.0.1 -p " + servertest.Port(s.Addr()) }
		local := strings.NewReplacer("-h master.example -p 6379", at(master), "-h sentinel.example -p 26379", at(g.Sentinels[0]))
		for line := range strings.SplitSeq(strings.TrimSpace(local.Replace(script)), "\n") {
			if !localCommand.MatchString(line) {
				t.Fatalf("%q is not a command for the test's servers", line)
			}
			if reply := s.run(line); reply != "OK\n" {
				t.Fatalf("%s: %s", line, reply)
			}
		}
	})
}
