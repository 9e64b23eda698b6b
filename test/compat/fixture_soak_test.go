//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

var write = flag.Bool("write", false, "write the release's fixtures to testdata")

// TestWriteFixtures writes fixtures with the release's command and checks them.
// They are kept only with -write.
func TestWriteFixtures(t *testing.T) {
	bin, dir := buildRelease(t), t.TempDir()
	for _, kind := range storeKinds {
		t.Run("write-"+kind.name, func(t *testing.T) { writeFixture(t, bin, dir, kind) })
	}
	testFixtures(t, dir)
	if *write && !t.Failed() {
		// CopyFS does not overwrite, which protects existing fixtures.
		must(t, os.CopyFS(filepath.Join("testdata", releaseCommit(t)[:7]), os.DirFS(dir)))
	}
}

func writeFixture(t *testing.T, bin, dir string, kind storeKind) {
	s := kind.start(t)
	c := cli{bin, s.url}
	const tagged = "{user:42}:café"
	// purgedName gets the lowest counter, so SQLite's floor cannot stand in for another.
	for i, name := range []string{purgedName, "released", "resting", "held", tagged, "revoked"} {
		seedCounter(t, c, s, name, tokenBase+int64(i)*1e9)
	}
	processes := map[string]*process{
		purgedName: c.run(t, 0, "run --json "+purgedName+" -- true"),
		"released": c.run(t, 0, "run --json released -- true"),
		"resting":  c.run(t, 0, "run --json --label nightly --at-least "+longTTL.String()+" resting -- true"),
		"held":     c.hold(t, "held"),
		tagged:     c.hold(t, tagged),
		"revoked":  c.hold(t, "revoked"),
	}
	f := fixture{Written: time.Now().UTC(), Tokens: map[string]int64{}}
	for name, p := range processes {
		f.Tokens[name] = p.token(t)
	}
	states := map[string]string{"held": "held", "resting": "resting", "revoked": "revoked", tagged: "held"}
	for name := range states {
		c.listed(t, name)
	}
	// A stopped holder cannot release its lock, so the lock stays revoked.
	must(t, processes["revoked"].cmd.Process.Signal(syscall.SIGSTOP))
	c.run(t, 0, "unlock --yes revoked")
	for line := range strings.Lines(readFile(t, c.run(t, 0, "ls --quiet --json").output)) {
		var lock listedLock
		must(t, json.Unmarshal([]byte(line), &lock))
		f.Locks = append(f.Locks, lock)
	}
	if len(f.Locks) != len(states) || slices.ContainsFunc(f.Locks, func(l listedLock) bool { return l.State != states[l.Name] }) {
		t.Fatalf("the release lists %+v, want %v", f.Locks, states)
	}

	if s.dir != "" {
		// Granting a new name purges old ones.
		s.execSQL(t, "UPDATE names SET used = 0 WHERE name = ?", purgedName)
		c.run(t, 0, "run new -- true")
		s.execSQL(t, "PRAGMA wal_checkpoint(TRUNCATE)")
		folder := filepath.Join(dir, kind.name)
		must(t, os.CopyFS(folder, os.DirFS(s.dir)))
		must(t, os.Remove(filepath.Join(folder, "locks.db-shm")))
	}
	for _, server := range s.servers {
		f.Nodes = append(f.Nodes, dump(t, server))
	}
	text, err := json.MarshalIndent(f, "", "  ")
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, kind.name+".json"), append(text, '\n'), 0o644))
}

// seedCounter lets c create the token counter of a name, and then raises it.
func seedCounter(t *testing.T, c cli, s store, name string, token int64) {
	t.Helper()
	c.run(t, 0, "run", name, "--", "true")
	if s.dir != "" {
		s.execSQL(t, "UPDATE names SET token = ? WHERE name = ?", token, name)
	}
	for _, server := range s.servers {
		for _, key := range server.Do("KEYS", "*"+name+"*:hf:token").([]any) {
			server.Do("SET", key, token)
		}
	}
}

// dump reads all keys. It avoids DUMP, whose format depends on the Redis version.
func dump(t *testing.T, s *redistest.Server) redisNode {
	node := redisNode{runID(s), map[string]redisKey{}}
	for _, name := range s.Do("KEYS", "*").([]any) {
		key := redisKey{PTTL: s.Do("PTTL", name).(int64), Hash: map[string]string{}, ZSet: map[string]int64{}}
		switch kind := s.Do("TYPE", name); kind {
		case "string":
			key.String = s.Do("GET", name).(string)
		case "hash":
			for pair := range slices.Chunk(s.Do("HGETALL", name).([]any), 2) {
				key.Hash[pair[0].(string)] = pair[1].(string)
			}
		case "zset":
			for pair := range slices.Chunk(s.Do("ZRANGE", name, 0, -1, "WITHSCORES").([]any), 2) {
				score, err := strconv.ParseInt(pair[1].(string), 10, 64)
				must(t, err)
				key.ZSet[pair[0].(string)] = score
			}
		default:
			t.Fatalf("key %s has unexpected type %s", name, kind)
		}
		node.Keys[name.(string)] = key
	}
	return node
}
