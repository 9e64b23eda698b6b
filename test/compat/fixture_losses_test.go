//go:build linux || darwin || freebsd

package compat

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// Since v0.10.0, two more fixtures have the keys that appear only after a fault.
var (
	// lossesKind is a Redis that may evict, and has restarted without its data.
	lossesKind = storeKind{name: "redis-losses", added: v0100, start: startEvictingRedis}
	// repairedKind is a quorum whose nodes have lost a hold one by one.
	repairedKind = storeKind{name: "quorum-repaired", added: v0100, start: quorumKind.start}
)

// The names in those fixtures.
const (
	standInName  = "stand-in" // its holder is still at work after the restart
	shadowedName = "shadowed" // is held for shadowedTTL
	shadowedJob  = "shadowed-run"
	repairedName = "repaired"

	shadowedTTL = 24 * time.Hour
	lifeKey     = "app:{hf:epoch}:life"
)

func startEvictingRedis(t *testing.T) store {
	server := redistest.Start(t, redistest.Spec{Args: []string{"--maxmemory", "1gb", "--maxmemory-policy", "volatile-lru"}})
	servers := []*redistest.Server{server}
	return store{format: redisFormat(servers), servers: servers, url: "redis://" + server.Addr() + "?prefix=app:&timeout=1m"}
}

// checkLosses checks that a client continues the release's life, respects its stand-in, reads
// the TTL in its owner ID, and falls back on its shadows.
func checkLosses(t *testing.T, s store, f fixture) {
	ctx, server := t.Context(), s.servers[0]
	// The server looks as if it had never stopped.
	stored, shift := strings.Fields(f.Nodes[0].Keys[lifeKey].String), f.age().Milliseconds()
	run, since, end := runID(server)[:len(stored[0])], parseInt(t, stored[1])+shift, parseInt(t, stored[2])+shift
	life := fmt.Sprintf("%s %d %d", run, since, end)
	server.Do("SET", lifeKey, life)

	c := open(t, s.url, holdfast.Options{Timeout: testutil.Timeout})
	_, err := c.Mutex(standInName, nil).TryLock(ctx)
	testutil.WantIs(t, "locking "+standInName, err, holdfast.ErrHeld)
	checkGrant(t, c, "unused", f.Tokens[shadowedName])
	if got := server.Do("GET", lifeKey); got != life {
		t.Errorf("the life is %q, want %q", got, life)
	}

	server.Do("PEXPIRE", "app:"+shadowedName, (shadowedTTL / 4).Milliseconds())
	holders, err := c.HoldersOf(ctx, shadowedName)
	must(t, err)
	if len(holders) != 1 || time.Since(holders[0].SilentSince).Round(time.Hour) != shadowedTTL*3/4 {
		t.Errorf("the holders are %+v, want one that has been silent for three quarters of its TTL", holders)
	}

	server.Do("CONFIG", "SET", "maxmemory", "1")
	testutil.Eventually(t, "the lock and the record are evicted", func() bool {
		return server.Do("EXISTS", "app:"+shadowedName, "app:{app:"+shadowedJob+"}:hf:value") == int64(0)
	})
	server.Do("CONFIG", "SET", "maxmemory", "1gb")
	_, err = c.Mutex(shadowedName, nil).TryLock(ctx)
	testutil.WantIs(t, "locking "+shadowedName, err, holdfast.ErrHeld)
	ran, err := c.Once(shadowedJob, 24*time.Hour, nil).Do(ctx, func(context.Context, *holdfast.Lease) error { return nil })
	if ran || err != nil {
		t.Errorf("Do(%q) = %v, %v; want false", shadowedJob, ran, err)
	}
}

// checkRepair checks that a lookup finds the hold's own token, although each node's counter is above it.
func checkRepair(t *testing.T, s store, f fixture) {
	s.resume(t, f)
	c := open(t, s.url, holdfast.Options{Timeout: testutil.Timeout})
	holders, err := c.HoldersOf(t.Context(), repairedName)
	must(t, err)
	if len(holders) != 1 || holders[0].Token != f.Tokens[repairedName] {
		t.Fatalf("the holders are %+v, want one with the token %d", holders, f.Tokens[repairedName])
	}
	must(t, c.Revoke(t.Context(), holders[0], &holdfast.RevokeOptions{Now: true}))
	checkGrant(t, c, repairedName, tokenBase)
}
