//go:build linux || darwin || freebsd

package sqlitestore_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/worker"
)

// reboot makes every hold in dir appear to be from another boot.
func reboot(t *testing.T, dir string) {
	t.Helper()
	execSQL(t, filepath.Join(dir, "locks.db"), "UPDATE holds SET boot = 'another', expires = 1 + length(name)")
}

// A reboot kills the holder, so its lock is free immediately.
func TestRebootFreesAtOnce(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	p, s := start(t, dir), open(t, dir)
	p.Want("ok", "try n 1h")
	reboot(t, dir)
	p.Kill()
	mustTry(t, s, "n", time.Minute)
}

// A minimum hold that is longer than the uptime may not have elapsed yet.
func TestMinimumHoldSurvivesReboot(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	p, s := start(t, dir), open(t, dir)
	p.Want("ok", "try n 1h")
	p.Want("ok", "minhold n 80000h")
	p.Kill()
	reboot(t, dir)
	if b := mustBeBusy(t, s, "n"); !b.Resting {
		t.Errorf("Try = %+v, want a tombstone", b)
	}
}

// A hold that is no longer renewed expires once the uptime exceeds its TTL. This must
// work for a client that tries only once, such as a cron job.
func TestRebootEndsHolds(t *testing.T) {
	t.Parallel()
	for name, exit := range map[string]func(p *worker.Process){
		"minimum hold": func(p *worker.Process) {
			p.Want("ok", "minhold n 100ms")
			p.Kill()
		},
		"client closed": (*worker.Process).Close,
	} {
		t.Run(name, func(t *testing.T) {
			dir := tempDir(t)
			p := start(t, dir)
			p.Want("ok", "try n 100ms")
			exit(p)
			reboot(t, dir)
			mustTry(t, open(t, dir), "n", time.Minute)
		})
	}
}

// A short job exits long before its minimum hold elapses.
func TestMinimumHoldSurvivesClient(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	p, s := start(t, dir), open(t, dir)
	p.Want("ok", "try n 1h")
	p.Want("ok", "minhold n 1h")
	p.Kill()
	if b := mustBeBusy(t, s, "n"); !b.Resting {
		t.Errorf("Try = %+v, want a tombstone", b)
	}
	hs, err := s.Inspect(t.Context(), "n")
	if err != nil || len(hs) != 1 || !hs[0].Resting {
		t.Errorf("Inspect = %+v, %v; want one tombstone", hs, err)
	}
}
