package backendtest

import (
	"bytes"
	"errors"
	"math"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/locks"
)

// wantPut writes the given version with data that depends on it, and checks the resulting version.
func wantPut(t *testing.T, s *locks.Store, name string, ifAtMost, version int64, ttl time.Duration, want int64) {
	t.Helper()
	data := func(version int64) []byte { return []byte{0, 0xff, '\\', '\'', byte(version)} }
	put, err := s.Put(t.Context(), driver.Put{Name: name, IfAtMost: ifAtMost, Version: version, Data: data(version), TTL: ttl})
	check(t, err)
	got, err := s.Get(t.Context(), name)
	check(t, err)
	for _, v := range []driver.Value{put, got} {
		if v.Name != name || v.Version != want || !bytes.Equal(v.Data, data(want)) || v.Age > 10*time.Minute {
			t.Errorf("after a Put of version %d, the value is %+v, want version %d", version, v, want)
		}
	}
}

// ValueStatements runs each statement for values, on an empty table, and that for transfers.
func ValueStatements(t *testing.T, s *locks.Store, b sqlstore.Backend) {
	const name, last = `锁\'"?$name`, math.MaxInt64
	ctx := t.Context()
	wantPut(t, s, "a", 0, 1, 0, 1)
	wantPut(t, s, name, 0, last-1, time.Hour, last-1)
	wantPut(t, s, name, last-2, last, time.Hour, last-1)
	wantPut(t, s, name, last-1, last, time.Hour, last)
	names := []string{"A", "a", name}
	if got, err := b.GetValues(ctx, names); len(got) != 2 {
		t.Errorf("GetValues returned %+v, %v", got, err)
	}
	if got, err := b.PollValues(ctx, names); len(got) != 2 || got[name] != last {
		t.Errorf("PollValues returned %v, %v", got, err)
	}
	if got, err := s.Values(ctx); len(got) != 2 || got[1].Name != name {
		t.Errorf("Values returned %+v, %v", got, err)
	}

	h := Acquire(t, s, driver.Mutex, "transferred", time.Hour)
	g, err := s.Transfer(ctx, driver.Transfer{From: h, To: "c:1", TTL: time.Hour})
	if err != nil || g.Hold.Token != h.Token {
		t.Errorf("Transfer returned %+v, %v, want the token %d", g, err, h.Token)
	}
	if _, err := s.Transfer(ctx, driver.Transfer{From: h, To: "c:2", TTL: time.Hour}); !errors.Is(err, driver.ErrGone) {
		t.Errorf("the second Transfer returned %v", err)
	}
	if r, err := s.Release(ctx, g.Hold); !r.Freed {
		t.Errorf("Release returned %+v, %v", r, err)
	}
}

// Values checks the expiry of values and the creation of their table. The place needs LongAgo.
func Values(t *testing.T, p Place) {
	ctx, s := t.Context(), p.Store
	wantCount := func(want int) {
		t.Helper()
		if got, err := s.Values(ctx); len(got) != want || err != nil {
			t.Errorf("Values returned %+v, %v, want %d", got, err, want)
		}
	}
	wantNone := func(name string) {
		t.Helper()
		if v, err := s.Get(ctx, name); v.Version != 0 || err != nil {
			t.Errorf("Get returned %+v, %v, want no value", v, err)
		}
	}
	check(t, s.Init(ctx, driver.InitOptions{}))
	p.Exec("DROP TABLE holdfast_locks_values")
	wantNone("a")
	wantCount(0)
	check(t, s.Init(ctx, driver.InitOptions{}))
	p.Exec("DROP TABLE holdfast_locks_values")

	wantPut(t, s, "forever", 0, 1, 0, 1)
	wantPut(t, s, "replaced", 0, 5, time.Hour, 5)
	wantPut(t, s, "deleted", 0, 5, time.Hour, 5)
	p.Exec("UPDATE holdfast_locks_values SET expires_at = " + p.LongAgo + " WHERE version = 5")
	wantNone("replaced")
	wantCount(1)
	if got, err := p.Backend.PollValues(ctx, []string{"deleted"}); len(got) != 0 || err != nil {
		t.Errorf("PollValues returned %v, %v for an expired value", got, err)
	}
	wantPut(t, s, "replaced", 0, 2, time.Hour, 2)

	// The store's own first cleanup may claim the pass, and may be under way.
	testutil.Eventually(t, "the cleanup", func() bool {
		p.Exec("UPDATE holdfast_locks_meta SET swept_at = " + p.LongAgo)
		_, err := p.Backend.Sweep(ctx, "")
		return err == nil && p.Exec("SELECT COUNT(*) FROM holdfast_locks_values WHERE version = 5") == "0"
	})
	wantCount(2)

	wantPut(t, s, "replaced", 2, 3, 0, 3)
	if n := p.Exec("SELECT COUNT(*) FROM (SELECT DISTINCT expires_at FROM holdfast_locks_values) e"); n != "1" {
		t.Error("a Put without a TTL has kept the earlier expiry")
	}
}
