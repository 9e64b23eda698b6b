//go:build linux || darwin || freebsd

package sqlitestore_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// proxyDir returns a directory whose helper processes are proxies.
func proxyDir(t *testing.T) string { return filepath.Join(t.TempDir(), "proxy") }

// sweep makes a new client sweep the directory.
func sweep(t *testing.T, dir string) {
	execSQL(t, filepath.Join(dir, "locks.db"), "UPDATE meta SET value = 0 WHERE key = 'swept'")
	mustTry(t, open(t, dir), newOwner(), time.Minute)
}

func TestKilledProxyKeepsItsLocksUntilTheyExpire(t *testing.T) {
	t.Parallel()
	dir := proxyDir(t)
	p, s := start(t, dir), open(t, dir)
	p.Want("ok", "try mutex 1h")
	p.Want("ok", "share read 1h")
	p.Kill()
	sweep(t, dir)
	mustBeBusy(t, s, "mutex")
	mustBeBusy(t, s, "read")

	execSQL(t, filepath.Join(dir, "locks.db"), "UPDATE holds SET expires = 1; UPDATE shares SET expires = 1")
	sweep(t, dir)
	clients := 3 // s and the two that have swept
	if left := slices.Concat(globPrefix(t, dir, "proxy-"), globPrefix(t, dir, "client-")); len(left) != clients {
		t.Errorf("the files %q remain, want only those of %d live clients", left, clients)
	}
	mustTry(t, s, "mutex", time.Minute)
}

func TestSweepSparesAnIdleProxy(t *testing.T) {
	t.Parallel()
	dir := proxyDir(t)
	p := start(t, dir)
	p.Want("ok", "try n 1h")
	execSQL(t, filepath.Join(dir, "locks.db"), "DELETE FROM holds")
	sweep(t, dir)
	if files := globPrefix(t, dir, "proxy-"); len(files) != 1 {
		t.Errorf("the live proxy has the files %q", files)
	}
	p.Close()
	if files := globPrefix(t, dir, "proxy-"); len(files) != 0 {
		t.Errorf("the closed proxy has left %q", files)
	}
}

func TestRebootEndsTheHoldsOfAProxy(t *testing.T) {
	t.Parallel()
	dir := proxyDir(t)
	p := start(t, dir)
	p.Want("ok", "try n 100ms")
	p.Kill()
	reboot(t, dir)
	mustTry(t, open(t, dir), "n", time.Minute)
}
