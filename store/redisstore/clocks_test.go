package redisstore

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestReplicaClocks: it is seen whose clock is ahead, and whose cannot be told.
func TestReplicaClocks(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{Clock: true})
	g.Servers[1].Skew(time.Minute)
	g.Servers[2].Skew(-time.Hour)
	master := newNode(nil, dial(t, g.Servers[0].URL()), replication{})
	info, err := master.rdb.Info(t.Context(), "replication").Result()
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]time.Duration{g.Servers[1].Addr(): time.Minute, g.Servers[2].Addr(): -time.Hour}
	addrs := replicaAddrs(info)
	clocks := replicaClocks(t.Context(), master, addrs)
	for _, c := range clocks {
		if off := (c.ahead - want[c.addr]).Abs(); c.err != nil || off > c.within+time.Millisecond {
			t.Errorf("%s is %v ahead within %v, %v; want %v", c.addr, c.ahead, c.within, c.err, want[c.addr])
		}
	}
	if len(clocks) != 2 {
		t.Errorf("%d replicas, want 2", len(clocks))
	}
	early := earliest(clocks)
	if early < time.Minute || early > time.Minute+10*time.Second {
		t.Errorf("locks may end %v early, want 1m", early)
	}

	store, err := NewStore(master.rdb, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close(t.Context())
	testutil.Eventually(t, "told to who takes or renews a lock", func() bool {
		g, err := store.Try(t.Context(), wish())
		if err != nil {
			t.Fatal(err)
		}
		renewed := time.Duration(0)
		store.Renew(t.Context(), []driver.Hold{g.Hold}, func(_ int, v driver.Validity, _ error) { renewed = v.Early })
		return min(g.Validity.Early, renewed) >= time.Minute
	})

	g.Servers[1].Kill()
	before, clocks := clocks, replicaClocks(t.Context(), master, addrs)
	for _, c := range clocks {
		if dead := c.addr == g.Servers[1].Addr(); dead != (c.err != nil) {
			t.Errorf("%s: %v", c.addr, c.err)
		}
	}
	recall(clocks, before)
	if got := earliest(clocks); got != early {
		t.Errorf("locks may end %v early, want %v as before: nobody knows better", got, early)
	}
}

// TestReplicaGone: a clock that was ahead counts no more when its replica has gone.
func TestReplicaGone(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{Clock: true})
	g.Servers[1].Skew(time.Minute)
	s, err := NewStore(dial(t, g.Servers[0].URL()), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close(t.Context())
	early := func() time.Duration { // as a minute later
		s.unsettled()
		if err := s.Ping(t.Context()); err != nil {
			t.Error(err)
		}
		s.nodes.only.compared.Store(0)
		return s.early(s.nodes.only)
	}
	testutil.Eventually(t, "the skew is noticed", func() bool { return early() >= time.Minute })
	g.Servers[1].Kill()
	g.Servers[2].Kill()
	testutil.Eventually(t, "the skew is forgotten", func() bool { return early() <= 0 })
}

// TestClockSecrets: why a clock cannot be told is said without the password, which
// a server that does not know AUTH repeats.
func TestClockSecrets(t *testing.T) {
	rdb := redis.NewClient(&redis.Options{Addr: redistest.Shared(t).Addr()})
	defer rdb.Close()
	said := rdb.Do(t.Context(), "HTUA", "ann", "s3cr3t").Err()
	if said == nil || !strings.Contains(said.Error(), "s3cr3t") {
		t.Fatalf("the server says %v: want it to repeat the password", said)
	}
	rdb.AddHook(mute{said})
	if _, err := offset(t.Context(), rdb); err == nil || strings.Contains(err.Error(), "s3cr3t") {
		t.Errorf("%v: want an error without the password", err)
	}
}

// mute answers every command with an error.
type mute struct{ err error }

func (m mute) ProcessHook(redis.ProcessHook) redis.ProcessHook {
	return func(_ context.Context, cmd redis.Cmder) error {
		cmd.SetErr(m.err)
		return m.err
	}
}

func (mute) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (mute) DialHook(next redis.DialHook) redis.DialHook { return next }
