//go:build soak

package main

import (
	"database/sql"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/sample"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

var testSizes = sizes{rounds: 1, coldRounds: 1, duration: 100 * time.Millisecond, jit: time.Second, processes: 8, live: 500, many: 100}

func runAlone(t *testing.T, b benchmark, c contestant) *results {
	b.contestants = []contestant{c}
	return plan{sizes: testSizes, selected: []benchmark{b}, profiles: t.TempDir(), progress: t.Output()}.run(t.Context())
}

// TestBenchmarks checks that a short run yields the figures of all targets.
// The soak's sample has every store, library and workload.
func TestBenchmarks(t *testing.T) {
	type row struct {
		b benchmark
		c contestant
	}
	var rows []row
	for _, b := range slices.Concat(librarySuite(testSizes).benchmarks, storeSuite().benchmarks) {
		for _, c := range b.contestants {
			// Rueidislock sometimes misses a release, and the workloads on request take minutes.
			if !b.onRequest && (c.library != "rueidislock" || b.name != "handoff") {
				rows = append(rows, row{b, c})
			}
		}
	}
	rows = sample.Cover(t.Name(), rows,
		func(r row) string { return r.b.name }, func(r row) string { return r.c.library }, func(r row) string { return r.b.store.name })
	for _, r := range rows {
		b, c := r.b, r.c
		t.Run(b.id()+"/"+c.name, func(t *testing.T) {
			t.Parallel()
			if c.library == redisson {
				testutil.NeedCommand(t, "mvn")
			}
			servers := b.store.start(t) // skips the test if a server is missing
			b.store.start = func(testing.TB) deployment { return servers }
			r := runAlone(t, b, c)
			servertest.Check(t, r.failure())
			for _, target := range append(slices.Clone(b.targets), target{key: b.columns[0].key}) {
				if len(r.Rows.values(target.key)) != 1 && (c.library != redisson || target.key != "allocs") {
					t.Errorf("no value for %s", target.key)
				}
			}
		})
	}
}

func TestOneJVMServesAllNetworks(t *testing.T) {
	testutil.NeedCommand(t, "mvn")
	pids, w := map[int]bool{}, serial
	w.measure = func(t *trial) values {
		pids[t.workers[0].cmd.Process.Pid] = true
		return serial.measure(t)
	}
	p := plan{sizes: testSizes, progress: t.Output()}
	for _, s := range networks {
		p.selected = append(p.selected, benchmark{s, w, libraries(redisson), nil})
	}
	r := p.run(t.Context())
	servertest.Check(t, r.failure())
	if len(pids) != 1 {
		t.Errorf("%d JVMs ran, want 1", len(pids))
	}
	for i, s := range networks {
		if got := r.Rows[i].Values["p50"]; got < micros(4*s.delay) {
			t.Errorf("%s: a cycle took %v µs, which is less than two round trips", s.name, got)
		}
	}
}

func TestMissingExclusionIsReported(t *testing.T) {
	for want, w := range map[string]workload{"two holders": contended(2, 1), "live holder": takeOver} {
		err := runAlone(t, benchmark{store: sqliteStore, workload: w}, libraries("no lock")[0]).failure()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", w.name, err, want)
		}
	}
}

// TestSQLBaselinesAndMeters checks that the bare statements exclude, and that the meters
// count exactly those statements.
func TestSQLBaselinesAndMeters(t *testing.T) {
	for _, s := range []struct {
		store
		openMeter func(*trial) sqlMeter
	}{{postgresStore, openPostgresMeter}, {mysqlStore, openMySQLMeter}} {
		t.Run(s.name, func(t *testing.T) {
			d := s.start(t)
			url := d.url(t)
			read := s.openMeter(&trial{TB: t, ctx: t.Context(), servers: d, url: url})
			l, err := adapters["bare "+s.title](t.Context(), settings{URL: url, TTL: time.Hour})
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
