//go:build linux || darwin || freebsd

package sqlitestore_test

import (
	"path/filepath"
	"testing"
	"time"
)

// reboot makes every hold in dir look like one of another boot.
func reboot(t *testing.T, dir string) {
	t.Helper()
	run(t, filepath.Join(dir, "locks.db"), "UPDATE holds SET boot = 'another', expires = 1 + length(name)")
}

// TestRebootFreesAtOnce: the client's process ended with its boot.
func TestRebootFreesAtOnce(t *testing.T) {
	t.Parallel()
	dir := folder(t)
	p, s := start(t, dir), open(t, dir)
	p.want("ok", "try n 1h")
	reboot(t, dir)
	p.kill()
	take(t, s, "n", time.Minute)
}

// TestRestSurvivesReboot: a rest that is longer than this boot may not have passed.
func TestRestSurvivesReboot(t *testing.T) {
	t.Parallel()
	dir := folder(t)
	p, s := start(t, dir), open(t, dir)
	p.want("ok", "try n 1h")
	p.want("ok", "rest n 80000h")
	p.kill()
	reboot(t, dir)
	if b := refused(t, s, "n"); !b.Resting {
		t.Errorf("Try said %+v, want a rest", b)
	}
}

// TestRebootEndsHolds: what nobody renews has ended once the machine is up for longer
// than its life, also for who looks only once, as a cron job does.
func TestRebootEndsHolds(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(p *process){
		"rest": func(p *process) {
			p.want("ok", "rest n 100ms")
			p.kill()
		},
		"client closed": (*process).end,
	} {
		t.Run(name, func(t *testing.T) {
			dir := folder(t)
			p := start(t, dir)
			p.want("ok", "try n 100ms")
			leave(p)
			reboot(t, dir)
			take(t, open(t, dir), "n", time.Minute)
		})
	}
}

// TestRestSurvivesClient: a short job is over long before its rest is.
func TestRestSurvivesClient(t *testing.T) {
	t.Parallel()
	dir := folder(t)
	p, s := start(t, dir), open(t, dir)
	p.want("ok", "try n 1h")
	p.want("ok", "rest n 1h")
	p.kill()
	if b := refused(t, s, "n"); !b.Resting {
		t.Errorf("Try said %+v, want a rest", b)
	}
	hs, err := s.Inspect(t.Context(), "n")
	if err != nil || len(hs) != 1 || !hs[0].Resting {
		t.Errorf("Inspect shows %+v, %v: want the rest", hs, err)
	}
}
