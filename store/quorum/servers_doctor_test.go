package quorum_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// finds fails the test unless Diagnose reports a finding with this check and
// severity that contains text. Diagnose waits only briefly for servers beyond a majority.
func (f *fleet) finds(c *holdfast.Client, check string, s holdfast.Severity, text string) {
	f.Helper()
	found, err := c.Diagnose(f.Context())
	f.must(err)
	if !slices.ContainsFunc(found, func(x holdfast.Finding) bool {
		return x.Check == check && x.Severity == s && strings.Contains(x.Found, text)
	}) {
		f.Errorf("no %v finding %q with %q in %+v", s, check, text, found)
	}
}

// TestServersEvict: a server that may evict locks has no vote, and whoever misses it is
// told why.
func TestServersEvict(t *testing.T) {
	t.Parallel()
	f := newFleet(t, 3, time.Hour, redistest.Spec{})
	f.servers[2].Do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
	c := f.client(machine{})
	const why = `maxmemory-policy is "allkeys-lru", which evicts locks`
	f.unlock(f.lock(c, "n", nil))

	f.servers[1].Kill()
	f.finds(c, "vote", holdfast.Warning, "it may not vote: "+why)
	if _, err := c.Mutex("n", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrNoQuorum) || !strings.Contains(err.Error(), why) {
		t.Errorf("TryLock with one server that may vote: %v, want %v and the reason", err, holdfast.ErrNoQuorum)
	}
}

// TestServersClocksApart: a doctor tells how far the servers' clocks are apart.
func TestServersClocksApart(t *testing.T) {
	t.Parallel()
	f := newFleet(t, 3, time.Hour, redistest.Spec{Clock: true})
	c := f.client(machine{})
	f.servers[1].Kill() // so that Diagnose waits for both others
	f.finds(c, "clocks", holdfast.Fine, "the nodes' clocks agree; beside node 1: node 3 ")
	f.servers[2].Skew(-time.Hour + 30*time.Second) // mid-minute, so that measuring errors do not show
	f.finds(c, "clocks", holdfast.Warning, ": node 3 -3")
	f.finds(c, "clocks", holdfast.Warning, "node 3 are 59m")
}

// TestServersForgetUnguarded: a doctor promises of a restart only what the quarantine
// keeps.
func TestServersForgetUnguarded(t *testing.T) {
	t.Parallel()
	f := newFleet(t, 3, time.Hour, redistest.Spec{})
	for _, trusting := range []bool{false, true} {
		c := f.client(machine{trusting: trusting})
		found, err := c.Diagnose(f.Context())
		f.must(err)
		i := slices.IndexFunc(found, func(x holdfast.Finding) bool { return x.Check == "persistence" })
		if i < 0 {
			t.Fatalf("no finding about persistence in %+v", found)
		}
		if strings.Contains(found[i].Risk, "No second holder") == trusting {
			t.Errorf("without quarantine: %v; the risk of a restart is: %s", trusting, found[i].Risk)
		}
	}
}
