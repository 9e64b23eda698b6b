//go:build soak

package redisstore_test

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// silences are the ways in which a server that holds a lock goes silent. Only the
// first shows itself to TCP.
var silences = map[string]func(*rig){
	"killed": func(x *rig) { x.Kill() },
	"half open": func(x *rig) {
		x.link.DropRequests()
		x.link.DropReplies()
	},
	"stopped": func(x *rig) {
		x.Stop()
		x.Cleanup(x.Cont)
	},
	"paused": func(x *rig) { x.Do("CLIENT", "PAUSE", time.Hour.Milliseconds(), "ALL") },
}

// wide has a margin in which even a busy machine tells of a loss.
var wide = &holdfast.MutexOptions{TTL: 4 * time.Second, Margin: 1900 * time.Millisecond}

// TestFaultSilence: however a server goes silent, the lease ends at its deadline,
// before the server may grant the lock to another.
func TestFaultSilence(t *testing.T) {
	t.Parallel()
	for how, silence := range silences {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			x := newRig(t, setup{timeout: 3 * time.Second, presence: true})
			l := x.lock(x.c, "k", wide)
			silence(x)
			x.ends(l, holdfast.ErrLost)
			if early := time.Until(l.Deadline()); early > 0 {
				t.Errorf("the lease ended %v before its deadline", early)
			}
			if late := time.Since(l.Deadline()); late > wide.Margin {
				t.Errorf("the lease ended %v after its deadline, when another may have the lock", late)
			}
			if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
				t.Errorf("Unlock: %v, want %v", err, holdfast.ErrLost)
			}
		})
	}
}

// An outage ends while the lease is valid.
type outage struct {
	begin, end func(*rig)
	brief      bool // a renewal hangs and succeeds; else it fails
}

var outages = map[string]outage{
	"restart":     {func(x *rig) { x.Kill() }, func(x *rig) { x.Restart() }, false},
	"half open":   {silences["half open"], func(x *rig) { x.link.Heal() }, false},
	"stopped":     {func(x *rig) { x.Stop() }, func(x *rig) { x.Cont() }, false},
	"PAUSE ALL":   {func(x *rig) { x.Do("CLIENT", "PAUSE", 3500, "ALL") }, func(*rig) {}, true},
	"PAUSE WRITE": {func(x *rig) { x.Do("CLIENT", "PAUSE", 3500, "WRITE") }, func(*rig) {}, true},
}

// TestFaultOutage: a lease outlives an outage in which a renewal fails or hangs, if
// the server comes back with its data before the deadline.
func TestFaultOutage(t *testing.T) {
	t.Parallel()
	for how, o := range outages {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			failed := make(chan error, 100)
			x := newRig(t, setup{
				spec: redistest.Spec{AOF: true}, timeout: 2 * time.Second, presence: true,
				observer: func(_ context.Context, e holdfast.Event) {
					if e.Kind == holdfast.RenewalFailed {
						failed <- e.Err
					}
				},
			})
			l := x.take("k", 9*time.Second) // renewed after three
			o.begin(x)
			if o.brief {
				x.link.WaitRequest(t, x.renew)
			} else if err := testutil.Receive(x, "renewal", failed); !errors.Is(err, holdfast.ErrUnavailable) {
				t.Errorf("the renewal failed with %v, want %v", err, holdfast.ErrUnavailable)
			}
			deadline := l.Deadline()
			o.end(x)
			testutil.Eventually(x, "renewed", func() bool { return l.Deadline().After(deadline) || l.Context().Err() != nil })
			if err := context.Cause(l.Context()); err != nil {
				t.Fatalf("the lease ended: %v", err)
			}
			x.unlock(l)
			if next := x.lock(x.other, "k", nil); next.Token() <= l.Token() {
				t.Errorf("the next token is %d after %d", next.Token(), l.Token())
			}
		})
	}
}

// TestFaultConnectionsForgotten: a firewall forgets all connections that there are, and
// tells nobody. A lease is renewed over a new one before each old one has been tried.
func TestFaultConnectionsForgotten(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Shared(t), redisstore.HashLayout)
	rdb, o, err := redisstore.Connect(s.url(s.Addr(), "timeout=5s"))
	if err != nil {
		t.Fatal(err)
	}
	defer rdb.Close()
	before, through := redistest.NewLink(t, s.Addr()), new(route)
	through.Store(before)
	pool := rdb.(*redis.Client)
	pool.AddHook(through)
	idle := make([]*redis.Conn, 12)
	for i := range idle {
		idle[i] = pool.Conn()
		idle[i].Ping(t.Context())
	}
	for _, conn := range idle {
		_ = conn.Close() // back to the pool
	}
	c, err := redisstore.New(rdb, o)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(ended())
	l := s.lock(c, "k", long)
	through.Store(redistest.NewLink(t, s.Addr()))
	before.DropRequests()
	before.DropReplies()
	_ = l.Extend(t.Context(), time.Hour) // may use a dead connection
	if err := l.Extend(t.Context(), time.Hour); err != nil {
		t.Errorf("second Extend: %v", err)
	}
}

// route is the link that new connections take.
type route struct{ atomic.Pointer[redistest.Link] }

func (r *route) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, _ string) (net.Conn, error) {
		return next(ctx, network, r.Load().Addr())
	}
}

func (*route) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (*route) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
