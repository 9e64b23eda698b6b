//go:build soak && unix

package clients

import (
	"strings"
	"testing"
)

func TestTasksOfTrioAndTwistedShareNoLeaseAndDoNotHang(t *testing.T) {
	newPythonSite(t, "sqlite").run("python3 -m unittest trio_tasks twisted_tasks")
}

func TestThreadKeepsItsLockAfterATimeoutOnUvloop(t *testing.T) {
	newPythonSite(t, "sqlite").run("python3 -m unittest uvloop_executors")
}

func TestRandomInterruptsLeaveNoPythonLockHeld(t *testing.T) {
	out := newPythonSite(t, "redis").run(`python3 "$ROOT/test/clients/testdata/interrupts.py"`)
	if strings.TrimSpace(out) != "holders: 0" {
		t.Errorf("got:\n%s", out)
	}
}
