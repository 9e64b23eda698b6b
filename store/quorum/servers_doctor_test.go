package quorum_test

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// finds waits for a finding of a client, by its check, how bad it is, and a part of its
// text. On a busy machine a server may answer too late for the first.
func (f *fleet) finds(c *holdfast.Client, check string, s holdfast.Severity, text string) {
	f.Helper()
	f.until(fmt.Sprintf("there is a finding %s, %v: %s", check, s, text), func() bool {
		found, err := c.Diagnose(f.Context())
		f.must(err)
		return slices.ContainsFunc(found, func(x holdfast.Finding) bool {
			return x.Check == check && x.Severity == s && strings.Contains(x.Found, text)
		})
	})
}

// TestServersOfOneMaster: a master and its replica, both listed as if they were
// independent, are refused with the reason, until they are.
func TestServersOfOneMaster(t *testing.T) {
	t.Parallel()
	f := newFleet(t, 3, time.Hour, redistest.Spec{})
	host, port, err := net.SplitHostPort(f.servers[0].Addr())
	f.must(err)
	f.servers[2].Do("REPLICAOF", host, port)
	f.until("the replica has its master's data", func() bool {
		info, _ := f.servers[2].Do("INFO", "replication").(string)
		return strings.Contains(info, "master_link_status:up")
	})

	c := f.client(machine{})
	const why = "node 1 and node 3 copy each other's data"
	f.until("the servers are refused", func() bool { // a majority may have answered before the replica
		l, err := c.Mutex("n", nil).TryLock(t.Context())
		if err == nil {
			f.unlock(l)
			err = c.Ping(t.Context())
		}
		return errors.Is(err, holdfast.ErrRefused) && strings.Contains(err.Error(), why)
	})
	f.finds(c, "shared-fate", holdfast.Critical, why)
	f.finds(c, "vote", holdfast.Warning, "the server is a replica: give its master")

	f.servers[2].Do("REPLICAOF", "NO", "ONE")
	f.until("locks are granted again", func() bool {
		l, err := c.Mutex("n", nil).TryLock(t.Context())
		if err == nil {
			f.unlock(l)
		}
		return err == nil
	})
}

// TestServersEvict: a server that may evict locks has no vote, and whoever misses it is
// told why.
func TestServersEvict(t *testing.T) {
	t.Parallel()
	f := newFleet(t, 3, time.Hour, redistest.Spec{})
	f.servers[2].Do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
	c := f.client(machine{})
	const why = `maxmemory-policy is "allkeys-lru", which evicts locks`
	f.finds(c, "vote", holdfast.Warning, "it may not vote: "+why)
	f.unlock(f.lock(c, "n", nil))

	f.servers[1].Kill()
	f.until("the reason is told", func() bool { // unless an answer is late
		_, err := c.Mutex("n", nil).TryLock(t.Context())
		if !errors.Is(err, holdfast.ErrUnavailable) {
			t.Fatalf("TryLock with one server that may vote: %v, want %v", err, holdfast.ErrNoQuorum)
		}
		return errors.Is(err, holdfast.ErrNoQuorum) && strings.Contains(err.Error(), why)
	})
}

// TestServersClocksApart: a doctor tells how far the servers' clocks are apart.
func TestServersClocksApart(t *testing.T) {
	t.Parallel()
	f := newFleet(t, 3, time.Hour, redistest.Spec{Clock: true})
	c := f.client(machine{})
	f.finds(c, "clocks", holdfast.Fine, "the nodes' clocks agree; beside node 1: node 2 ")
	f.servers[2].Skew(-time.Hour)
	f.finds(c, "clocks", holdfast.Warning, ", node 3 -3")
	f.finds(c, "clocks", holdfast.Warning, "node 3 are 59m")
}

// TestServersForgetUnguarded: a doctor promises of a restart only what the quarantine
// keeps.
func TestServersForgetUnguarded(t *testing.T) {
	t.Parallel()
	f := newFleet(t, 3, time.Hour, redistest.Spec{})
	for _, trusting := range []bool{false, true} {
		c := f.client(machine{trusting: trusting})
		f.until("a server has said that nothing is on disk", func() bool {
			found, err := c.Diagnose(f.Context())
			f.must(err)
			i := slices.IndexFunc(found, func(x holdfast.Finding) bool { return x.Check == "persistence" })
			if i >= 0 && strings.Contains(found[i].Risk, "No second holder") == trusting {
				t.Errorf("without quarantine: %v; the risk of a restart is: %s", trusting, found[i].Risk)
			}
			return i >= 0
		})
	}
}
