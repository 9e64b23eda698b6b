//go:build linux || darwin || freebsd

package sqlitestore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

const day = 24 * time.Hour

func mustPut(t testing.TB, s *Store, name string, version int64, ttl time.Duration) {
	t.Helper()
	v, err := s.Put(t.Context(), driver.Put{Name: name, IfAtMost: version - 1, Version: version, Data: []byte("x"), TTL: ttl})
	if err != nil || v.Version != version {
		t.Fatalf("Put = %+v, %v; want version %d", v, err, version)
	}
}

func mustGet(t *testing.T, s *Store, name string) driver.Value {
	t.Helper()
	v, err := s.Get(t.Context(), name)
	if err != nil {
		t.Fatalf("Get: %v", err)
	}
	return v
}

// backdate moves the last write of a value back on each clock, and optionally into another boot.
func backdate(t *testing.T, s *Store, name string, uptime, wall time.Duration, reboot bool) {
	t.Helper()
	execSQL(t, s, fmt.Sprintf(`UPDATE name_values SET uptime = uptime - (%d), written = written - (%d),
		boot = iif(%t, 'another', boot) WHERE name = '%s'`, uptime, wall, reboot, name))
}

func TestValueAge(t *testing.T) {
	t.Parallel()
	s := testStore(t, privateDir(t).Path)
	mustPut(t, s, "n", 1, 0)
	uptime := time.Duration(s.current.Load().clock.Uptime())
	for i, c := range []struct {
		name         string
		uptime, wall time.Duration
		reboot       bool
		want         time.Duration
	}{
		{"clock set forward", day, 9 * day, false, day},
		{"clock set back", day, -9 * day, false, day},
		{"reboot", -9 * day, day, true, day},
		{"quick reboot", 9 * day, 0, true, 0},
		{"reboot with the clock set back", 9 * day, -9 * day, true, uptime},
	} {
		mustPut(t, s, "n", int64(i+2), 0)
		backdate(t, s, "n", c.uptime, c.wall, c.reboot)
		if v := mustGet(t, s, "n"); v.Version == 0 || v.Age < c.want || v.Age > c.want+time.Hour {
			t.Errorf("%s: Get = %+v, want an age of %v", c.name, v, c.want)
		}
	}
}

func TestExpiredValuesArePurged(t *testing.T) {
	t.Parallel()
	for name, purge := range map[string]func(*testing.T, *Store){
		"put":   func(t *testing.T, s *Store) { mustPut(t, s, "live", 2, day) },
		"sweep": func(t *testing.T, s *Store) { s.current.Load().sweep(t.Context()) },
	} {
		t.Run(name, func(t *testing.T) {
			s := testStore(t, privateDir(t).Path)
			for _, name := range []string{"live", "live-clock-step", "live-reboot", "old", "old-reboot"} {
				mustPut(t, s, name, 1, day)
			}
			mustPut(t, s, "live-forever", 1, 0)
			backdate(t, s, "live-clock-step", 0, 2*day, false)
			backdate(t, s, "live-reboot", 2*day, 0, true)
			backdate(t, s, "live-forever", 2*day, 2*day, false)
			backdate(t, s, "old", 2*day, 2*day, false)
			backdate(t, s, "old-reboot", 0, 2*day, true)
			if all, err := s.Values(t.Context()); err != nil || len(all) != 4 {
				t.Errorf("Values = %+v, %v; want the four live ones", all, err)
			}
			purge(t, s)
			wantRows(t, s, "name_values WHERE name LIKE 'live%'", 4)
			wantRows(t, s, "name_values WHERE name LIKE 'old%'", 0)
		})
	}
}

// The user of ls and show may not be the store's.
func TestReadingValuesCreatesNothing(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "locks")
	s := testStore(t, dir)
	wantNone := func() {
		t.Helper()
		if all, err := s.Values(t.Context()); err != nil || len(all) > 0 || mustGet(t, s, "n").Version != 0 {
			t.Errorf("Values = %+v, %v; want none, also from Get", all, err)
		}
	}
	wantNone()
	if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the directory exists: %v", err)
	}
	old := testStore(t, dir)
	execSQL(t, old, "DROP TABLE name_values")
	wantNone()
	wantRows(t, old, "sqlite_schema WHERE name = 'name_values'", 0)
	mustPut(t, s, "n", 1, 0)
}

// awaitValue starts WaitValue for version 1 of "n", and returns once it has read the value.
func awaitValue(t *testing.T, s *Store) <-chan error {
	before, done := requests(s), make(chan error, 1)
	go func() { done <- s.WaitValue(t.Context(), "n", 1) }()
	testutil.Eventually(t, "the value is read", func() bool { return requests(s) > before })
	return done
}

func TestWaitValue(t *testing.T) {
	t.Parallel()
	for name, polls := range map[string]bool{"notified": false, "polling": true} {
		t.Run(name, func(t *testing.T) {
			s := testStore(t, privateDir(t).Path)
			mustPut(t, s, "n", 1, 0)
			if polls {
				s.current.Load().notifier.Close()
			}
			done := awaitValue(t, s)
			mustPut(t, testStore(t, s.dir.Path), "n", 2, 0)
			if err := testutil.Receive(t, "the end of WaitValue", done); err != nil {
				t.Errorf("WaitValue = %v", err)
			}
		})
	}
}

func BenchmarkPut(b *testing.B) {
	s := testStore(b, privateDir(b).Path)
	for version := int64(1); b.Loop(); version++ {
		mustPut(b, s, "n", version, day)
	}
}
