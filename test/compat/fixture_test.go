//go:build linux || darwin || freebsd

package compat

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// A fixture describes a store as a release left it. A SQLite directory lies beside
// its fixture.
type fixture struct {
	Written time.Time
	Tokens  map[string]int64 // the latest token of each name
	Locks   []listedLock     // the output of the release's ls --json
	Nodes   []redisNode      `json:",omitempty"`
}

type listedLock struct {
	Name, Key, Kind, State, Fingerprint string
	Token                               int64
	Holder                              listedHolder
}

type listedHolder struct {
	Host, Program, Label, Owner string
	PID                         int
}

type redisNode struct {
	RunID string
	Keys  map[string]redisKey
}

// A redisKey has one of String, Hash and ZSet.
type redisKey struct {
	PTTL   int64
	String string            `json:",omitempty"`
	Hash   map[string]string `json:",omitempty"`
	ZSet   map[string]int64  `json:",omitempty"`
}

// tokenBase is the year 2223 in microseconds. The fixtures' tokens are above it,
// so a token that is derived from the clock alone is too small.
const tokenBase int64 = 8e15

func releaseCommit(t *testing.T) string {
	return strings.TrimSpace(readFile(t, "RELEASE"))
}

func TestFixtures(t *testing.T) {
	t.Parallel()
	dirs, err := filepath.Glob("testdata/*")
	must(t, err)
	if latest := filepath.Join("testdata", releaseCommit(t)[:7]); !slices.Contains(dirs, latest) {
		t.Fatalf("%s does not exist: see docs/compatibility.md", latest)
	}
	for _, dir := range dirs {
		t.Run(filepath.Base(dir), func(t *testing.T) { testFixtures(t, dir) })
	}
}

func testFixtures(t *testing.T, dir string) {
	options := holdfast.Options{Timeout: testutil.Timeout}
	for _, kind := range storeKinds {
		t.Run(kind.name, func(t *testing.T) {
			_, err := os.Stat(filepath.Join(dir, kind.name+".json"))
			if os.IsNotExist(err) && !strings.HasPrefix(releaseCommit(t), filepath.Base(dir)) {
				t.Skip("not applicable: the store was added after this release")
			}
			s, f := load(t, dir, kind)
			resume(t, s, f)
			// With quarantine on, nodes vote only if their records are understood.
			checkStore(t, open(t, strings.TrimSuffix(s.url, noQuarantine), options), f)
		})
	}
	t.Run("sqlite-rebooted", func(t *testing.T) {
		s, f := load(t, dir, sqliteKind)
		s.execSQL(t, "UPDATE holds SET boot = 'earlier'")
		// Only a lock in its minimum hold outlives its holder.
		f.Locks = slices.DeleteFunc(f.Locks, func(l listedLock) bool { return l.State != "resting" })
		checkStore(t, open(t, s.url, options), f)
	})
	t.Run("quorum-restarted", func(t *testing.T) {
		s, f := load(t, dir, quorumKind)
		c := open(t, s.url, options)
		// A restarted node may have lost counters, so it continues above its highest token.
		checkGrant(t, c, "unused", slices.Max(slices.Collect(maps.Values(f.Tokens))))
		checkStore(t, c, f)
	})
}

// load copies a fixture into a new store.
func load(t *testing.T, dir string, kind storeKind) (s store, f fixture) {
	t.Helper()
	must(t, json.Unmarshal([]byte(readFile(t, filepath.Join(dir, kind.name+".json"))), &f))
	s = kind.start(t)
	if s.dir != "" {
		must(t, os.Mkdir(s.dir, 0o700))
		must(t, os.CopyFS(s.dir, os.DirFS(filepath.Join(dir, kind.name))))
	}
	for i, server := range s.servers {
		for name, key := range f.Nodes[i].Keys {
			if key.String != "" {
				server.Do("SET", name, key.String)
			}
			for field, value := range key.Hash {
				server.Do("HSET", name, field, value)
			}
			for client, expiry := range key.ZSet {
				server.Do("ZADD", name, expiry+time.Since(f.Written).Milliseconds(), client)
			}
			if key.PTTL > 0 {
				server.Do("PEXPIRE", name, key.PTTL)
			}
		}
	}
	return s, f
}

// resume makes a loaded store look as if its machine, servers and holders had
// never stopped.
func resume(t *testing.T, s store, f fixture) {
	t.Helper()
	for i, server := range s.servers {
		const name = "app:{hf:node}"
		if key, ok := f.Nodes[i].Keys[name]; ok {
			server.Do("SET", name, strings.ReplaceAll(key.String, f.Nodes[i].RunID, runID(server)))
		}
	}
	if s.dir == "" {
		return
	}
	if runtime.GOOS == "linux" { // elsewhere the file locks alone keep the holders alive
		s.execSQL(t, "UPDATE holds SET boot = ?", strings.TrimSpace(readFile(t, "/proc/sys/kernel/random/boot_id")))
	}
	clients, err := filepath.Glob(filepath.Join(s.dir, "client-*"))
	must(t, err)
	for _, name := range clients {
		file, err := os.Open(name)
		must(t, err)
		t.Cleanup(func() { file.Close() })
		must(t, syscall.Flock(int(file.Fd()), syscall.LOCK_EX))
	}
}

func runID(s *redistest.Server) string {
	_, rest, _ := strings.Cut(s.Do("INFO", "server").(string), "run_id:")
	return strings.Fields(rest)[0]
}

// checkStore checks that c lists the fixture's locks, is excluded by them, can
// revoke them, and continues every token counter.
func checkStore(t *testing.T, c *holdfast.Client, f fixture) {
	holders, err := c.Holders(t.Context())
	must(t, err)
	var got []listedLock
	for _, h := range holders {
		state := "held"
		if h.Resting {
			state = "resting"
		} else if h.Revoked {
			state = "revoked"
		}
		holder := listedHolder{h.Host, h.Program, h.Label, h.Owner, h.PID}
		got = append(got, listedLock{h.Name, h.Key, h.Kind, state, h.Fingerprint, h.Token, holder})
	}
	if !slices.Equal(got, f.Locks) {
		t.Fatalf("Holders:\n got %+v\nwant %+v", got, f.Locks)
	}
	for _, h := range holders {
		if time.Until(h.Until).Round(longTTL) != longTTL {
			t.Errorf("%q expires at %v, want in about %v", h.Name, h.Until, longTTL)
		}
		if _, err := c.Mutex(h.Name, nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
			t.Fatalf("TryLock(%q) = %v, want ErrHeld", h.Name, err)
		}
		must(t, c.Revoke(t.Context(), h, &holdfast.RevokeOptions{Now: true}))
	}
	// purgedName comes last because granting it makes SQLite purge other old counters.
	for _, name := range slices.Sorted(maps.Keys(f.Tokens)) {
		if name != purgedName {
			checkGrant(t, c, name, f.Tokens[name])
		}
	}
	checkGrant(t, c, purgedName, f.Tokens[purgedName])
}

// purgedName is a released lock whose counter SQLite has merged into its floor.
const purgedName = "idle"

func checkGrant(t *testing.T, c *holdfast.Client, name string, stored int64) {
	t.Helper()
	if stored < tokenBase {
		t.Fatalf("stored token %d of %q is not far ahead of the clock", stored, name)
	}
	lease, err := c.Mutex(name, &holdfast.MutexOptions{Wait: testutil.Timeout}).Lock(t.Context())
	must(t, err)
	if lease.Token() <= stored {
		t.Errorf("token of %q = %d, want more than %d", name, lease.Token(), stored)
	}
	must(t, lease.Unlock())
}
