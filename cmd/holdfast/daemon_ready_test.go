//go:build linux

package main

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// readiness returns the text of /readyz.
func readiness(t *testing.T, r *process) string {
	reply, err := http.Get(regexp.MustCompile(`http://\S+/`).FindString(r.err.String()) + "readyz")
	servertest.Check(t, err)
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	servertest.Check(t, err)
	return strings.TrimSpace(string(text))
}

func TestCronIsNotReadyWhileItsPasswordIsRefused(t *testing.T) {
	t.Parallel()
	e, s := newTestEnv(t), redistest.Start(t, redistest.Spec{})
	s.Do("ACL", "SETUSER", "jobs", "on", ">old", "~*", "&*", "+@all")
	e.write("crontab", everySecond+"echo ran >>runs")
	r := e.cron("--store", "redis://jobs:old@"+s.Addr(), "--listen", "127.0.0.1:0").start()
	e.awaitFile("runs")
	s.Do("ACL", "SETUSER", "jobs", "resetpass", ">new") // Open connections stay logged in.
	testutil.Eventually(t, "the replica is not ready", func() bool { return readiness(t, r) == "jobs cannot open the store" })
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
}
