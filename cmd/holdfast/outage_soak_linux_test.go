//go:build soak

package main

import (
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// An outage in the middle of the wait may last longer than the TTL.
func TestOutageDuringTheWait(t *testing.T) {
	t.Parallel()
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{AOF: true})
	e.revocable("--store", s.URL(), "job", "--", "hold", "up", "stop").start()
	e.awaitFile("up")
	wait := func(limit string) *process {
		r := e.holdfast("--store", s.URL(), "--json", "--ttl", "3s", "--wait", limit, "job", "--", "true").start()
		r.awaitStderr(`"waiting"`)
		return r
	}
	long, short := wait("10m"), wait("15s")
	s.Kill()
	short.wantExit(exit.Unavailable)
	s.Restart()
	e.revoke("--store", s.URL(), "job")
	long.wantExit(0)
}
