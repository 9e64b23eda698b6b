//go:build soak

package crowd

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
	_ "github.com/holdfast-go/holdfast/test/harness/stores/register"
)

const size = 80

var (
	workers          = workload{acquire: takePermit, turn: 2 * time.Second}
	readers          = workload{acquire: read, turn: 2 * time.Second}
	readersAndWriter = workload{acquire: readOrWrite, turn: 50 * time.Millisecond}
)

func (r result) check(t *testing.T, maxBytesPerGrant int64) {
	t.Helper()
	t.Log(r)
	if len(r.failedReleases) > 0 {
		t.Errorf("%d releases failed, the first with: %v", len(r.failedReleases), r.failedReleases[0])
	}
	if r.bytesPerGrant > maxBytesPerGrant {
		t.Errorf("a grant took %d bytes, want at most %d", r.bytesPerGrant, maxBytesPerGrant)
	}
}

func TestCrowdInVirtualTime(t *testing.T) {
	for name, c := range map[string]struct {
		workload
		minRate float64
	}{
		"workers":            {workers, 3.5},
		"readers":            {readers, 25},
		"readers and writer": {readersAndWriter, 30},
		"fair":               {workload{acquire: lockFairly, turn: 50 * time.Millisecond, uneven: true}, 5},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := kvmem.Exact()
				server.Bandwidth = 25e6
				var clients []*holdfast.Client
				for i := range time.Duration(size) {
					clients = append(clients, server.Link(2*time.Millisecond+i*10*time.Microsecond).Client(t))
				}
				r := c.run(t, clients, 40*time.Second, server.Bytes.Load)
				r.check(t, 2e6)
				if r.rate < c.minRate || slices.Min(r.turns) == 0 {
					t.Errorf("want %v grants a second, and a turn for each client", c.minRate)
				}
			})
		})
	}
}

// The rates depend on the machine, so they are only logged. A slow one also needs more polls for each grant.
func TestCrowdOnServers(t *testing.T) {
	for _, store := range []string{"mongodb", "kubernetes"} {
		for name, w := range map[string]workload{"workers": workers, "readers": readers} {
			t.Run(store+"/"+name, func(t *testing.T) {
				clients, bytes := connect(t, stores.Named(store).Start(t))
				r := w.run(t, clients, 20*time.Second, bytes)
				if store == "kubernetes" && name == "readers" {
					// They ask for twice the writes that an API server makes on two cores. Only refusing
					// them a free lock would make room for every release.
					t.Logf("%d releases were not confirmed in time", len(r.failedReleases))
					r.failedReleases = nil
				}
				r.check(t, 3e6)
			})
		}
	}
}

// connect gives each client a link of its own, because one link wakes all its connections for each message.
func connect(t *testing.T, d stores.Deployment) (clients []*holdfast.Client, bytes func() int64) {
	var links []*servertest.Link
	for range size {
		url, own := d.Link(t)
		remote := d
		remote.URL = url
		clients, links = append(clients, remote.Client(t, nil)), append(links, own...)
	}
	return clients, func() (n int64) {
		for _, l := range links {
			n += l.Bytes()
		}
		return n
	}
}
