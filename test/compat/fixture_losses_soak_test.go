//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func writeLosses(t *testing.T, bin, agent, dir string) {
	s := lossesKind.start(t)
	c, server := cli{bin, s.url}, s.servers[0]
	// A run would stop its job and release the stand-in. This program keeps its lease.
	cli{agent, s.url}.start(t, "private", standInName).event(t, "acquired")
	server.Restart()
	testutil.Eventually(t, "the holder has placed a stand-in", func() bool { return server.Do("EXISTS", "app:"+standInName) == int64(1) })

	token := c.hold(t, shadowedName, "--ttl", shadowedTTL.String()).token(t)
	c.run(t, 0, "run --every 1d", shadowedJob, "--", "true")
	writeNodes(t, s, filepath.Join(dir, lossesKind.name), map[string]int64{shadowedName: token})
}

func writeRepair(t *testing.T, bin, dir string) {
	s := repairedKind.start(t)
	holder := cli{bin, s.url}.hold(t, repairedName, "--ttl 12s")
	const lock, counter = "app:" + repairedName, "app:{app:" + repairedName + "}:hf:token"
	testutil.Eventually(t, "each node has the hold", func() bool {
		return !slices.ContainsFunc(s.servers, func(node *redistest.Server) bool { return node.Do("EXISTS", lock) == int64(0) })
	})
	for _, server := range s.servers {
		// The node has lost the hold, and has since voted for a contender.
		server.Do("SET", counter, tokenBase)
		server.Do("DEL", lock)
		testutil.Eventually(t, "the holder has repaired the node", func() bool { return server.Do("EXISTS", counter+":repair") == int64(1) })
	}
	must(t, holder.cmd.Process.Signal(syscall.SIGSTOP))
	writeNodes(t, s, filepath.Join(dir, repairedKind.name), map[string]int64{repairedName: holder.token(t)})
}

// writeNodes writes a fixture that has only Redis's keys and some tokens.
func writeNodes(t *testing.T, s store, path string, tokens map[string]int64) {
	f := fixture{Written: time.Now().UTC(), Tokens: tokens}
	s.dump(t, &f)
	writeJSON(t, path+".json", f)
}
