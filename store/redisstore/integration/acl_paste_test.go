//go:build unix

package integration

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A shell takes an unquoted | for a pipe, so +cluster|slots would grant all of CLUSTER.
func TestPastedPermissionsGrantWhatTheySay(t *testing.T) {
	t.Parallel()
	for _, shell := range [][]string{{"bash", "--norc", "-i"}, {"zsh", "-f", "-i"}} {
		t.Run(shell[0], func(t *testing.T) {
			t.Parallel()
			program := servertest.Program(t, "", shell[0])
			group := redistest.StartGroup(t, redistest.Spec{})
			if !redistest.AtLeast(7) {
				t.Skip("some of the blocks and ACL DRYRUN need Redis 7")
			}
			dir := redisCLIFor(t, group.Servers[0], group.Sentinels[0])
			blocks := slices.Concat(redistest.ACLBlocks(t, redisPage), redistest.ACLBlocks(t, sentinelPage), redistest.ACLBlocks(t, haproxyPage))
			for _, block := range blocks {
				s := group.Servers[0]
				if block.Sentinel {
					s = group.Sentinels[0]
				}
				paste := exec.CommandContext(t.Context(), program, shell[1:]...)
				paste.Dir, paste.Env = dir, []string{"PATH=" + dir, "HOME=" + dir}
				paste.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // An interactive shell would take the test's terminal.
				paste.Stdin = strings.NewReader(block.Text + "\n")
				var stderr strings.Builder
				paste.Stderr = &stderr
				if out, err := paste.Output(); err != nil || string(out) != "OK\n" {
					t.Errorf("%s: got %q and %v, want OK:\n%s", block.Name, out, err, &stderr)
				}

				// The blocks of a user add up, as they do for a reader.
				written := block.User + "-as-written"
				s.Do(append([]any{"ACL", "SETUSER", written}, toArgs(block.Rules)...)...)
				if got, want := s.Do("ACL", "GETUSER", block.User), s.Do("ACL", "GETUSER", written); !reflect.DeepEqual(got, want) {
					t.Fatalf("%s: the user is\n%v, want\n%v", block.Name, got, want)
				}
				checkGrantsNoMore(t, s, block)
			}
		})
	}
}

// redisCLIFor returns a directory with a redis-cli that reaches only the server, or with
// -p 26379 only the sentinel.
func redisCLIFor(t *testing.T, server, sentinel *redistest.Server) string {
	dir := t.TempDir()
	script := fmt.Sprintf(`#!/bin/sh
port=%s
if [ "$1 $2" = "-p 26379" ]; then port=%s; shift 2; fi
[ "$1" = ACL ] && exec '%s' -h 127.0.0.1 -p "$port" "$@"
`, servertest.Port(server.Addr()), servertest.Port(sentinel.Addr()), servertest.Program(t, "", "redis-cli", "valkey-cli"))
	syscall.ForkLock.RLock() // A child that inherited the open file would make it busy.
	defer syscall.ForkLock.RUnlock()
	servertest.Check(t, os.WriteFile(filepath.Join(dir, "redis-cli"), []byte(script), 0o755))
	return dir
}

// checkGrantsNoMore checks that a block names each permission, and that its user can neither
// administer the server nor reach another application's keys and channels.
func checkGrantsNoMore(t *testing.T, s *redistest.Server, block redistest.ACLBlock) {
	t.Helper()
	wholesale := regexp.MustCompile(`^(\+@.*|allcommands|allkeys|~\*|nopass|\+(acl|client|cluster|config|pubsub|sentinel|slowlog))$`)
	if i := slices.IndexFunc(block.Rules, wholesale.MatchString); i >= 0 {
		t.Errorf("%s: %s grants too much", block.Name, block.Rules[i])
	}
	forbidden := []string{"FLUSHALL", "SHUTDOWN", "CLUSTER RESET", "ACL SETUSER x", "GET other:key", "PUBLISH other:channel x"}
	if block.Sentinel {
		forbidden = []string{"SHUTDOWN", "SENTINEL REMOVE x", "ACL SETUSER x", "PUBLISH x x"}
	}
	for _, command := range forbidden {
		if s.Do(append([]any{"ACL", "DRYRUN", block.User}, toArgs(strings.Fields(command))...)...) == "OK" {
			t.Errorf("%s: the user %s may run %s", block.Name, block.User, command)
		}
	}
}
