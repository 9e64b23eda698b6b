package inspectcmd

import (
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// holdShards takes a permit of the group k, which has 40 shards, and the given locks.
func holdShards(t *testing.T, server *memstore.Server, label string, names ...string) {
	locks, _ := holdfast.New(server.Store(), &holdfast.Options{Label: label})
	keep := func(lease *holdfast.Lease, err error) {
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = lease.Unlock() })
	}
	t.Cleanup(func() { _ = locks.Close(t.Context()) })
	keep(locks.Semaphore("k", 40, nil).Acquire(t.Context(), 1))
	for _, name := range names {
		keep(locks.Mutex(name, nil).Lock(t.Context()))
	}
}

func TestShowGivesTheSharesOfAGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer()
		holdShards(t, server, "first", "k/0", "k/1", "k/2", "k/39", "k/40", "k/03")
		holdShards(t, server, "sec\x1bond", "k/7")
		net := drivertest.NewFaulty(server.Store())
		in, stderr := newTestInspector(t, net)
		text, err := runShow(t, in)
		want := regexp.MustCompile(`shards +5 of 40 served\nunserved +3-6, 8-38\n\nCLIENT.*\n.*first.* 4 +0-2, 39\n.*ond.* 1 +7\n`)
		if err != nil || !want.MatchString(text) || strings.Contains(text, "\x1b") {
			t.Errorf("got %v and\n%s", err, text)
		}
		in.JSON = true
		if text, _ = runShow(t, in); strings.Count(text, `"group":{"shards":40,"served":5,"unserved":[3,`) != 1 || !strings.Contains(text, `"shards":[0,1,2,39]`) {
			t.Errorf("got %s", text)
		}
		net.Plan(func(c drivertest.Call) drivertest.Fault { return drivertest.Fault{LoseReply: c.Name == "k/39"} })
		if text, err = runShow(t, in); err != nil || strings.Contains(text, "served") || !strings.Contains(stderr.String(), "the shards are not shown") {
			t.Errorf("after a failed read, got %v, %s and %s", err, text, stderr)
		}
	})
}

func TestShowReadsLittleForAnOrdinarySemaphore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer()
		holdShards(t, server, "first")
		net := drivertest.NewFaulty(server.Store())
		in, _ := newTestInspector(t, net)
		if text, err := runShow(t, in); err != nil || strings.Contains(text, "shards") || len(net.Calls(drivertest.Inspect)) > shardBatch+2 {
			t.Errorf("after %d reads, got %v and\n%s", len(net.Calls(drivertest.Inspect)), err, text)
		}
	})
}
