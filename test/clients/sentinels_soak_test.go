//go:build soak && linux

package clients

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// eventually is [testutil.Eventually] for conditions that are too costly to check at its rate.
func eventually(tb testing.TB, what string, cond func() bool) {
	tb.Helper()
	testutil.Eventually(tb, what, func() bool {
		time.Sleep(400 * time.Millisecond)
		return cond()
	})
}

// awaitSettled waits until an operator would start a failover, and returns the master.
func awaitSettled(tb testing.TB, g *redistest.Group) (master *redistest.Server) {
	tb.Helper()
	eventually(tb, "every sentinel sees only healthy replicas", func() bool {
		if master = agreedMaster(g); master == nil {
			return false
		}
		for _, s := range g.Sentinels {
			for _, replica := range s.Do("SENTINEL", "REPLICAS", redistest.GroupName).([]any) {
				if r := fields(replica); r["flags"] != "slave" || r["master-link-status"] != "ok" || r["master-port"] != servertest.Port(master.Addr()) {
					return false
				}
			}
		}
		return true
	})
	g.WaitReady()
	return master
}

// agreedMaster returns the master that all sentinels name, or nil while one is in a failover.
func agreedMaster(g *redistest.Group) *redistest.Server {
	var ports []any
	for _, s := range g.Sentinels {
		master := fields(s.Do("SENTINEL", "MASTER", redistest.GroupName))
		if master["flags"] != "master" || master["num-slaves"] != strconv.Itoa(len(g.Servers)-1) {
			return nil
		}
		ports = append(ports, master["port"])
	}
	for _, s := range g.Servers {
		if slices.Equal(slices.Compact(slices.Clone(ports)), []any{servertest.Port(s.Addr())}) {
			return s
		}
	}
	return nil
}

// successor returns the new master if the sentinels have finished and old is a replica, or else nil.
func successor(g *redistest.Group, old *redistest.Server) *redistest.Server {
	// A sentinel closes the connections of the server that it demotes.
	if role, err := old.TryDo("ROLE"); err != nil || role.([]any)[0] == "master" {
		return nil
	}
	if master := agreedMaster(g); master != old {
		return master
	}
	return nil
}

func fields(reply any) map[any]any {
	m := map[any]any{}
	for pair := range slices.Chunk(reply.([]any), 2) {
		m[pair[0]] = pair[1]
	}
	return m
}
