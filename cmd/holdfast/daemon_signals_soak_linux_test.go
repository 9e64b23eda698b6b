//go:build soak

package main

import "testing"

func TestManualRunAsPID1KeepsIgnoredSignalsIgnored(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.ignoringRun(append(append([]string{"unshare"}, asRoot()...), "--kill-child", "--pid", "--mount-proc")...).start()
	e.awaitFile("up")
	e.wantSignalsIgnored(r, childOf(t, r.Process.Pid))
}
