package transport

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// Replica skews are measured, and an unreachable replica keeps its last known skew.
func TestReplicaClocks(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{Clock: true})
	g.Servers[1].Skew(time.Minute)
	g.Servers[2].Skew(-time.Hour)
	tr := newTransport(t, newClient(t, g.Servers[0]))
	master := tr.single
	info, err := master.rdb.Info(t.Context(), "replication").Result()
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]time.Duration{g.Servers[1].Addr(): time.Minute, g.Servers[2].Addr(): -time.Hour}
	addrs := serverinfo.Parse(info).ReplicaAddrs()
	skews := tr.replicaSkews(t.Context(), master, addrs)
	for _, s := range skews {
		if off := (s.Ahead - want[s.Addr]).Abs(); s.Err != nil || off > s.Uncertainty+time.Millisecond {
			t.Errorf("%s is %v ahead within %v, %v; want %v", s.Addr, s.Ahead, s.Uncertainty, s.Err, want[s.Addr])
		}
	}
	if len(skews) != 2 {
		t.Errorf("%d replicas, want 2", len(skews))
	}
	early := maxAhead(skews)
	if early < time.Minute || early > time.Minute+10*time.Second {
		t.Errorf("maxAhead = %v, want 1m", early)
	}

	g.Servers[1].Kill()
	before, skews := skews, tr.replicaSkews(t.Context(), master, addrs)
	for _, s := range skews {
		if dead := s.Addr == g.Servers[1].Addr(); dead != (s.Err != nil) {
			t.Errorf("%s: %v", s.Addr, s.Err)
		}
	}
	keepLastKnown(skews, before)
	if got := maxAhead(skews); got != early {
		t.Errorf("maxAhead = %v, want the previous value %v", got, early)
	}
}

func TestSkewOfRemovedReplicaIsDropped(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{Clock: true})
	g.Servers[1].Skew(time.Minute)
	tr := newTransport(t, newClient(t, g.Servers[0]))
	early := func() time.Duration { // forces a new handshake and measurement
		tr.Invalidate()
		if _, err := tr.Ping(t.Context(), "key", time.Minute); err != nil {
			t.Error(err)
		}
		tr.single.skewCheckedAt.Store(0)
		return tr.EarlyExpiry(tr.single)
	}
	testutil.Eventually(t, "the skew is measured", func() bool { return early() >= time.Minute })
	g.Servers[1].Kill()
	g.Servers[2].Kill()
	testutil.Eventually(t, "the skew is dropped", func() bool { return early() <= 0 })
}

// A server without AUTH echoes the password in its error. The clock error must omit it.
func TestClockErrorOmitsPassword(t *testing.T) {
	rdb := redis.NewClient(&redis.Options{Addr: redistest.Shared(t).Addr()})
	defer rdb.Close()
	replyErr := rdb.Do(t.Context(), "HTUA", "ann", "s3cr3t").Err()
	if replyErr == nil || !strings.Contains(replyErr.Error(), "s3cr3t") {
		t.Fatalf("got %v, want an error that echoes the password", replyErr)
	}
	rdb.AddHook(failingHook{replyErr})
	if _, err := newTransport(t, rdb).sampleClock(t.Context(), rdb); err == nil || strings.Contains(err.Error(), "s3cr3t") {
		t.Errorf("%v: want an error without the password", err)
	}
}

// failingHook fails every command.
type failingHook struct{ err error }

func (h failingHook) ProcessHook(redis.ProcessHook) redis.ProcessHook {
	return func(_ context.Context, cmd redis.Cmder) error {
		cmd.SetErr(h.err)
		return h.err
	}
}

func (failingHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (failingHook) DialHook(next redis.DialHook) redis.DialHook { return next }

func TestFirstSkewMeasurementIsRepeatedAfterATimeout(t *testing.T) {
	rdb := redis.NewClient(&redis.Options{Addr: "127.0.0.1:1"})
	defer rdb.Close()
	rdb.AddHook(failingHook{os.ErrDeadlineExceeded})
	tr := newTransport(t, rdb)
	n, m := tr.single, &masterState{started: time.Now(), replicaAddrs: []string{"127.0.0.1:2"}}
	n.master.Store(m)
	for i, want := range []bool{true, false} {
		n.skewCheckedAt.Store(time.Now().UnixNano())
		tr.refreshSkews(n, m)
		if due := n.skewCheckedAt.Load() == 0; due != want {
			t.Errorf("after %d timeouts, another measurement is due = %t, want %t", i+1, due, want)
		}
	}
}
