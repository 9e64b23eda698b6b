//go:build linux || darwin || freebsd

package compat

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A fixture describes a store as a release left it.
type fixture struct {
	version version
	path    string // without an extension
	schema  string // while it is written, the release's SQL for its tables

	Written time.Time
	Tokens  map[string]int64 // the latest token of each name that has no waiters

	// What the release's command printed.
	Locks    []listedLock
	Records  []listedRecord             `json:",omitempty"`
	Queues   map[string][]listedWaiter  `json:",omitempty"`
	Jobs     map[string]listedJob       `json:",omitempty"`
	States   map[string]listedState     `json:",omitempty"`
	Replicas map[string][]listedReplica `json:",omitempty"`
	Requests []listedRequest            `json:",omitempty"`
	Deadlock []listedMember             `json:",omitempty"`
	Handles  map[string]holdfast.Handle `json:",omitempty"`

	// The data, unless it is in files beside the fixture.
	Nodes     []redisNode       `json:",omitempty"`
	Znodes    []znode           `json:",omitempty"`
	EtcdKeys  []etcdKey         `json:",omitempty"`
	Documents []document        `json:",omitempty"`
	Links     map[string]string `json:",omitempty"` // of SQLite; a module cannot contain links
	Revision  int64             `json:",omitempty"` // of ZooKeeper or etcd
}

func (f fixture) age() time.Duration { return time.Since(f.Written) }

type listedLock struct {
	Name, Key, Kind, State, Fingerprint string
	Token                               int64
	Holder                              listedHolder
	Permits, Limit                      int `json:",omitempty"`
}

type listedHolder struct {
	Host, Program, Label, Owner string
	PID                         int
	Detached                    bool `json:",omitempty"`
}

type listedRecord struct {
	Name    string
	Leader  holdfast.Leader `json:",omitzero"`
	LastRun listedRun       `json:"last_run,omitzero"`
	Count   int             `json:",omitempty"`
}

type listedRun struct {
	Outcome, Details, Host string
	Token                  int64
	PID                    int
	Period                 float64
}

type listedWaiter struct {
	Kind    string
	Client  listedHolder
	Permits int `json:",omitempty"`
}

type listedMember struct {
	listedHolder
	Holds, Kind string
	WaitsFor    string `json:"waits_for"`
	NestedPID   int    `json:"nested_pid"`
}

// Names with a special role in the fixtures.
const (
	purgedName  = "idle" // a released lock whose latest token is only in the store's floor or mark
	adoptedName = "adopted"
	openedName  = "opened-latch"
	privateName = "private-agent" // on SQLite, it lasts until it expires
	waitsPrefix = "holdfast:waits:"
)

// ticketLife is how long the tickets of a loaded fixture last. Its records of waits count for
// as long. It outlasts a test on any machine.
const ticketLife = time.Hour

// keepFresh calls refresh now, and then each second until the test ends. It is for data that
// cannot be made to last for ticketLife.
func keepFresh(t *testing.T, refresh func() error) {
	must(t, refresh())
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	wg.Go(func() {
		for {
			select {
			case <-t.Context().Done():
				return
			case <-time.After(time.Second):
				_ = refresh() // stale data fails the checks
			}
		}
	})
}

func TestFixtures(t *testing.T) {
	t.Parallel()
	dirs, err := filepath.Glob("testdata/*")
	must(t, err)
	if len(dirs) != len(releases) {
		t.Errorf("the fixtures are %v, want one directory for each of %v: see README.md", dirs, releases)
	}
	for _, v := range releases {
		t.Run(string(v), func(t *testing.T) { testFixtures(t, v, v.fixtures()) })
	}
}

func testFixtures(t *testing.T, v version, dir string) {
	options := holdfast.Options{Timeout: testutil.Timeout}
	kinds := kindsOf(v)
	// These releases changed little besides the common records, so the gate checks few stores.
	few, brief := map[version][]storeKind{
		v040: {hashKind}, v050: {sqliteKind, hashKind}, v060: {hashKind}, v070: {hashKind}, v080: {hashKind}, v090: {sqliteKind, hashKind},
		v0100: {sqliteKind, hashKind},
	}[v]
	if brief = brief && !testutil.Soak; brief {
		kinds = few
	}
	for _, kind := range kinds {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			s, f := load(t, v, dir, kind)
			s.resume(t, f)
			// With quarantine on, nodes vote only if their records are understood.
			checkStore(t, open(t, strings.TrimSuffix(s.url, noQuarantine), options), kind, s, f)
			if v.has(v020) && s.fence != (resource{}) {
				checkFence(t, s.fence)
			}
		})
	}
	if v.has(v030) {
		t.Run("kvstore", func(t *testing.T) {
			t.Parallel()
			checkRecordsWithoutServer(t, readFixture(t, v, dir, "mongodb"))
		})
	}
	if v.has(v060) {
		t.Run("stream", func(t *testing.T) {
			t.Parallel()
			checkStream(t, dir)
		})
	}
	if v.has(v0100) {
		t.Run(lossesKind.name, func(t *testing.T) {
			t.Parallel()
			s, f := load(t, v, dir, lossesKind)
			checkLosses(t, s, f)
		})
		t.Run(repairedKind.name, func(t *testing.T) {
			t.Parallel()
			s, f := load(t, v, dir, repairedKind)
			checkRepair(t, s, f)
		})
	}
	if brief {
		return
	}
	t.Run("sqlite-rebooted", func(t *testing.T) {
		t.Parallel()
		s, f := load(t, v, dir, sqliteKind)
		checkStore(t, open(t, s.url, options), sqliteKind, s, f.withoutClients())
	})
	t.Run("quorum-restarted", func(t *testing.T) {
		t.Parallel()
		s, f := load(t, v, dir, quorumKind)
		c := open(t, s.url, options)
		// A restarted node may have lost counters, so it continues above its highest token.
		checkGrant(t, c, "unused", slices.Max(slices.Collect(maps.Values(f.Tokens))))
		checkStore(t, c, quorumKind, s, f)
	})
	if !v.has(v030) {
		return
	}
	t.Run("etcd-reelected", func(t *testing.T) {
		t.Parallel()
		checkAgeAfterElection(t, readFixture(t, v, dir, etcdKind.name))
	})
}

func readFixture(t *testing.T, v version, dir, name string) fixture {
	t.Helper()
	f := fixture{version: v, path: filepath.Join(dir, name)}
	must(t, json.Unmarshal([]byte(readFile(t, f.path+".json")), &f))
	return f
}

// load copies a fixture into a new store.
func load(t *testing.T, v version, dir string, kind storeKind) (store, fixture) {
	t.Helper()
	s, f := kind.start(t), readFixture(t, v, dir, kind.name)
	s.restore(t, f)
	return s, f
}

// withoutClients returns what remains of f on SQLite when all processes have ended.
func (f fixture) withoutClients() fixture {
	f.Locks = slices.DeleteFunc(f.Locks, func(l listedLock) bool {
		return l.State != "resting" && !l.Holder.Detached && l.Name != privateName
	})
	f.Records = slices.DeleteFunc(f.Records, func(r listedRecord) bool { return r.Leader.Token != 0 })
	for i, r := range f.Records {
		if r.LastRun.Outcome == "running" {
			f.Records[i].LastRun.Outcome = "interrupted"
		}
	}
	for _, job := range f.Jobs {
		if job.Runs[0].Outcome == "running" {
			job.Runs[0].Outcome = "interrupted"
		}
	}
	f.Queues, f.Deadlock = nil, nil
	return f
}
