//go:build soak

package main

import (
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// An outage in the middle of the wait may last longer than the TTL.
func TestOutageDuringTheWait(t *testing.T) {
	t.Parallel()
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{})
	holder := e.revocable("--store", s.URL(), "job", "--", "hold", "up", "stop").start()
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
	holder.wantExit(exit.Lost)
	long.wantExit(0)
}

func TestRunSaysWhyItStaysOut(t *testing.T) {
	t.Parallel()
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{})
	e.command("holdfast", "acquire", "--store", s.URL(), "--ttl", "1h", "job").start().wantExit(0)
	long := e.holdfast("--store", s.URL(), "--json", "job", "--", "true").start()
	short := e.holdfast("--store", s.URL(), "--wait", "10s", "job", "--", "true").start()
	testutil.Eventually(t, "both runs wait", func() bool { return s.Do("ZCARD", "{job}:hf:queue") == int64(4) })
	s.Do("FLUSHALL")
	long.awaitStderr(`"event":"staying_out","name":"job","stays_out_until":"`)
	short.awaitStderr(`holdfast: staying out of lock "job" until `)
	short.awaitStderr(`gave up while staying out of lock "job" until `)
	short.wantExit(exit.Timeout)
	e.holdfast("--store", s.URL(), "job", "--", "true").start().wantExit(0)
	long.wantExit(0)
}
