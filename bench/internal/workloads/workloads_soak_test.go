//go:build soak

package workloads

import (
	"database/sql"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var testSizes = Sizes{Rounds: 1, ColdRounds: 1, Duration: 100 * time.Millisecond, jit: time.Second, processes: 8, live: 500, many: 100}

func runAlone(t *testing.T, b Benchmark, c contestants.Contestant) *Results {
	b.Contestants = []contestants.Contestant{c}
	return Plan{Sizes: testSizes, Selected: []Benchmark{b}, Profiles: t.TempDir(), Progress: t.Output()}.Run(t.Context())
}

// TestBenchmarks checks that a short run yields the figures of all targets.
// The soak's sample has every store, library and workload.
func TestBenchmarks(t *testing.T) {
	type row struct {
		b Benchmark
		c contestants.Contestant
	}
	var rows []row
	for _, b := range slices.Concat(LibraryBenchmarks(testSizes), TurnBenchmarks(), StoreBenchmarks(), SentinelBenchmarks()) {
		for _, c := range b.Contestants {
			// Rueidislock sometimes misses a release, and the workloads on request take minutes.
			if !b.OnRequest && (c.Library != "rueidislock" || b.Name != "handoff") {
				rows = append(rows, row{b, c})
			}
		}
	}
	rows = sample.Cover(t.Name(), rows,
		func(r row) string { return r.b.Name }, func(r row) string { return r.c.Library }, func(r row) string { return r.b.Store.Name })
	for _, r := range rows {
		b, c := r.b, r.c
		t.Run(b.ID()+"/"+c.Name, func(t *testing.T) {
			t.Parallel()
			if c.Library == contestants.Redisson {
				testutil.NeedCommand(t, "mvn")
			}
			servers := b.Store.start(t) // skips the test if a server is missing
			b.Store.start = func(testing.TB) deployment { return servers }
			r := runAlone(t, b, c)
			servertest.Check(t, r.Failure())
			for _, target := range append(slices.Clone(b.Targets), Target{Key: b.Columns[0].Key}) {
				if len(r.Rows.Values(target.Key)) != 1 && (c.Library != contestants.Redisson || target.Key != "allocs") {
					t.Errorf("no value for %s", target.Key)
				}
			}
		})
	}
}

func TestOneJVMServesAllNetworks(t *testing.T) {
	testutil.NeedCommand(t, "mvn")
	pids, w := map[int]bool{}, Serial
	w.measure = func(t *trial) Values {
		pids[t.workers[0].cmd.Process.Pid] = true
		return Serial.measure(t)
	}
	p := Plan{Sizes: testSizes, Progress: t.Output()}
	for _, s := range networks {
		p.Selected = append(p.Selected, Benchmark{s, w, contestants.Libraries(contestants.Redisson), nil})
	}
	r := p.Run(t.Context())
	servertest.Check(t, r.Failure())
	if len(pids) != 1 {
		t.Errorf("%d JVMs ran, want 1", len(pids))
	}
	for i, s := range networks {
		if got := r.Rows[i].Values["p50"]; got < Micros(4*s.Delay) {
			t.Errorf("%s: a cycle took %v µs, which is less than two round trips", s.Name, got)
		}
	}
}

func TestMissingExclusionIsReported(t *testing.T) {
	for want, w := range map[string]Workload{"two holders": contended(2, 1), "live holder": takeOver} {
		err := runAlone(t, Benchmark{Store: sqliteStore, Workload: w}, contestants.Libraries("no lock")[0]).Failure()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", w.Name, err, want)
		}
	}
}

func TestFaultySaleIsReported(t *testing.T) {
	for library, want := range map[string]string{"no lock": "two holders", "lost write": "32 calls sold 32 of 16 items"} {
		err := runAlone(t, Benchmark{Store: RedisStore, Workload: Sale}, contestants.Libraries(library)[0]).Failure()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", library, err, want)
		}
	}
}

func TestWorkIsNeverShort(t *testing.T) {
	for _, c := range contestants.Libraries("Holdfast", "redislock", contestants.Redisson) {
		if c.Library == contestants.Redisson {
			testutil.NeedCommand(t, "mvn")
		}
		r := runAlone(t, Benchmark{Store: RedisStore, Workload: Turns[1]}, c)
		servertest.Check(t, r.Failure())
		if got := r.Rows[0].Values["work"]; got < 1 {
			t.Errorf("%s worked for %v ms, want at least 1", c.Name, got)
		}
	}
}

// TestSQLBaselinesAndMeters checks that the bare statements exclude, and that the meters
// count exactly those statements.
func TestSQLBaselinesAndMeters(t *testing.T) {
	for _, s := range []struct {
		Store
		openMeter func(*trial) sqlMeter
	}{{postgresStore, openPostgresMeter}, {mysqlStore, openMySQLMeter}} {
		t.Run(s.Name, func(t *testing.T) {
			d := s.start(t)
			url := d.url(t)
			read := s.openMeter(&trial{TB: t, ctx: t.Context(), servers: d, url: url})
			l, err := contestants.Adapters["bare "+s.Title](t.Context(), contestants.Settings{URL: url, TTL: time.Hour})
			servertest.Check(t, err)
			defer l.Close()
			before := read()
			for range 2 {
				unlock, err := l.Lock(t.Context(), "a")
				servertest.Check(t, err)
				if _, err := l.Lock(t.Context(), "a"); !errors.Is(err, sql.ErrNoRows) {
					t.Errorf("Lock of a held name: %v, want ErrNoRows", err)
				}
				servertest.Check(t, unlock())
			}
			if got, want := read(), (sqlUsage{before.statements + 6, 1}); got != want {
				t.Errorf("usage is %+v, want %+v", got, want)
			}
		})
	}
}
