//go:build soak

package zkstore

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/traffic"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

// clientWithLeader returns a client with the default timeout, and a lock that must outlast the test.
func clientWithLeader(t *testing.T, url string, o *holdfast.Options) *holdfast.Client {
	c, err := holdfast.Open(t.Context(), url, o)
	check(t, err)
	t.Cleanup(func() { c.Close(t.Context()) })
	leader, err := c.Mutex("leader", nil).Lock(t.Context())
	check(t, err)
	t.Cleanup(func() { check(t, leader.Check()) })
	return c
}

// serverWithSlowDisk starts a server. The function from flush makes each of its flushes take that long.
func serverWithSlowDisk(t *testing.T) (server *zktest.Server, flush func(ms string) func()) {
	testutil.NeedCommand(t, "gcc")
	shim, delay := filepath.Join(t.TempDir(), "slowdisk.so"), filepath.Join(t.TempDir(), "delay")
	check(t, exec.Command("gcc", "-shared", "-fPIC", "-o", shim, "testdata/slowdisk.c").Run())
	t.Setenv("LD_PRELOAD", shim)
	t.Setenv("SLOW_DISK", delay)
	flush = func(ms string) func() { return func() { check(t, os.WriteFile(delay, []byte(ms), 0o600)) } }
	return zktest.Start(t, zktest.Options{Defaults: true}), flush
}

func TestSteadyCallsOutlastASlowDisk(t *testing.T) {
	server, flush := serverWithSlowDisk(t)
	c := clientWithLeader(t, server.URL(t), nil)
	traffic.Steady(t, c, 60,
		traffic.Phase{Name: "fast", Seconds: 4, Percent: 95},
		traffic.Phase{Name: "slow", Begin: flush("200"), Seconds: 20, Percent: 95},
		traffic.Phase{Name: "fast again", Begin: flush("0"), Seconds: 5, Percent: 95},
	)
}

func TestSteadyCallsOutlastALongRoundTrip(t *testing.T) {
	link, url := newPlace(t).link()
	near, far := func() { link.Delay(5 * time.Millisecond) }, func() { link.Delay(200 * time.Millisecond) }
	near()
	traffic.Steady(t, clientWithLeader(t, url, nil), 150,
		traffic.Phase{Name: "near", Seconds: 4, Percent: 95},
		traffic.Phase{Name: "far", Begin: far, Seconds: 14, Percent: 50},
		traffic.Phase{Name: "still far", Seconds: 4, Percent: 95},
		traffic.Phase{Name: "near again", Begin: near, Seconds: 5, Percent: 95},
	)
}

// An attempt that times out wastes the server's work.
func TestLoopingCallersDoNotFloodASaturatedServer(t *testing.T) {
	t.Parallel()
	server := zktest.Start(t, zktest.Options{})
	link := servertest.NewFramedLink(t, server.Addr(), zktest.Framing)
	link.Throttle(100)
	var failed atomic.Int64
	c := clientWithLeader(t, link.URL(server.URL(t)), &holdfast.Options{Observer: func(_ context.Context, e holdfast.Event) {
		if e.Kind == holdfast.AcquireFailed {
			failed.Add(1)
		}
	}})
	grants := traffic.Loop(t, 2*time.Minute, 500, c)
	t.Logf("%d grants, and %d failed attempts", grants, failed.Load())
	if 20*int(failed.Load()) >= grants {
		t.Error("more than one attempt in twenty has failed")
	}
}
