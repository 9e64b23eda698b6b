//go:build soak

package main

import (
	"database/sql"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// TestStoreWorkloads checks that a short run yields every figure.
func TestStoreWorkloads(t *testing.T) {
	for _, s := range stores() {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			p, err := newStorePlan(options{store: s.name, rounds: 1, duration: 100 * time.Millisecond, profiles: t.TempDir()})
			servertest.Check(t, err)
			p.progress, p.sizes.Held, p.sizes.Grace = t.Output(), 500, 20*time.Second
			r := &storeRun{storePlan: p, servers: map[string]deployment{s.name: s.start(t)}}
			for _, w := range p.workloads {
				servertest.Check(t, r.runWorkload(t.Context(), t, w))
				for _, e := range p.entrants(w) {
					checkRow(t, w, rowsOf(r.rows, w.name, e.name))
				}
			}
		})
	}
}

// TestSQLBaselinesAndMeters checks that the bare statements exclude, and that the meters
// count exactly those statements.
func TestSQLBaselinesAndMeters(t *testing.T) {
	for _, s := range []store{postgresStore(), mysqlStore()} {
		t.Run(s.name, func(t *testing.T) {
			d := s.start(t)
			trial := &trial{Store: s.name, Contestant: s.name + "-bare", URL: d.url(t), Admin: d.admin}
			defer trial.close()
			read, err := s.openMeter(t.Context(), trial)
			servertest.Check(t, err)
			l, _, err := trial.open(t.Context(), time.Hour)
			servertest.Check(t, err)
			before, err := read()
			servertest.Check(t, err)
			for range 2 {
				unlock, err := l.Lock(t.Context(), "a")
				servertest.Check(t, err)
				if _, err := l.Lock(t.Context(), "a"); !errors.Is(err, sql.ErrNoRows) {
					t.Errorf("Lock of a held name: %v, want ErrNoRows", err)
				}
				servertest.Check(t, unlock())
			}
			after, err := read()
			if want := (sqlUsage{before.statements + 6, 1}); err != nil || after != want {
				t.Errorf("usage is %+v, %v; want %+v", after, err, want)
			}
		})
	}
}
