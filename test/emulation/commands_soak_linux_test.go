//go:build soak

package emulation

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const (
	exitWarning       = 1
	exitUsage         = 64
	exitUnavailable   = 69
	exitTimeout       = 74
	exitHeld          = 75
	exitLost          = 76
	exitRefused       = 77
	exitNotExecutable = 126
	exitNotFound      = 127
)

// testCommon runs the tests that apply to every system.
func (s system) testCommon(t *testing.T) {
	works := t.Run("first command", func(t *testing.T) {
		s.expect(t, 0, `(?m)^hello$`, "run", "demo", "--", "echo", "hello")
	})
	if !works {
		t.FailNow() // Most other tests would wait for their timeouts.
	}
	t.Run("conformance", func(t *testing.T) {
		s.startProgram(t, s.program("conformance.test"), "-test.parallel=2").expect(0, `^PASS$`)
	})
	t.Run("sqlite", func(t *testing.T) { s.onNewDirectory().testStore(t, longTTL) })
	t.Run("redis", func(t *testing.T) {
		server := redistest.Start(t, redistest.Spec{})
		s := s.on(server.URL())
		s.testStore(t, "--ttl=5s")
		t.Run("dead server stops the job", func(t *testing.T) {
			h := s.startHolder(t, "--ttl=5s", "outage").awaitJob()
			server.Kill()
			h.expect(exitLost, "was lost")
			h.checkJobEnded()
			s.expect(t, exitUnavailable, "(?i)refused", "ls")
		})
	})
}

// testStore gives the flag killedTTL to a holder that it kills.
func (s system) testStore(t *testing.T, killedTTL string) {
	t.Run("increments", s.testIncrements)
	t.Run("killed holder is replaced", func(t *testing.T) { s.testKilledHolder(t, killedTTL) })
	t.Run("lost lock stops the job", s.testLostLock)
	t.Run("ls and show", s.testInspection)
	t.Run("handle", s.testHandle)
	t.Run("periods", s.testPeriods)
	t.Run("latch", s.testLatch)
	t.Run("nested run", s.testNestedRun)
	t.Run("doctor", func(t *testing.T) {
		// It warns about a temporary directory, and about a Redis without persistence.
		s.expect(t, exitWarning, `fine +probe: a lock was acquired`, "doctor")
	})
	t.Run("serve", s.testServe)
}

func (s system) testIncrements(t *testing.T) {
	file := t.TempDir() + "/counter"
	servertest.Check(t, os.WriteFile(file, []byte("0 0"), 0o600))
	rounds, want := 6, "24 " // An emulated process is slow to start.
	if sample.Full() {
		rounds, want = 25, "100 "
	}
	var workers sync.WaitGroup
	for range 4 {
		workers.Go(func() {
			t.Run("worker", func(t *testing.T) {
				for range rounds {
					s.expect(t, 0, "", "run", "counter", "--", s.program("job"), "increment", s.path(file))
				}
			})
		})
	}
	workers.Wait()
	if got, err := os.ReadFile(file); !strings.HasPrefix(string(got), want) {
		t.Errorf("count and token = %q, %v; want a count of %s", got, err, want)
	}
}

func (s system) testKilledHolder(t *testing.T, ttl string) {
	first := s.startHolder(t, ttl, "killed").awaitJob()
	second := s.startHolder(t, "--json", "killed")
	second.await(`"waiting"`)
	killed := time.Now()
	first.kill()
	second.awaitJob()
	t.Logf("with %s, the next job ran after %v", ttl, time.Since(killed))
	first.checkJobEnded()
	if second.token <= first.token {
		t.Errorf("token %d follows %d", second.token, first.token)
	}
	second.finish()
}

func (s system) testLostLock(t *testing.T) {
	for _, unlock := range [][]string{{"unlock", "--yes", "lost"}, {"unlock", "--yes", "--now", "lost"}} {
		h := s.startHolder(t, longTTL, "--kill-grace=1s", "lost").awaitJob()
		s.expect(t, 0, "lost", unlock...)
		h.expect(exitLost, "terminating the command")
		h.checkJobEnded()
		s.expectFree(t, "lost")
	}
}

func (s system) expectFree(t *testing.T, name string) {
	t.Helper()
	s.expect(t, 0, "^ran$", "run", "--no-wait", name, "--", "echo", "ran")
}

func (s system) expectHeld(t *testing.T, name string) {
	t.Helper()
	s.expect(t, exitHeld, "held", "run", "--no-wait", name, "--", "echo", "ran")
}

func (s system) testInspection(t *testing.T) {
	const name = "büro:锁"
	h := s.startHolder(t, name).awaitJob()
	s.expectHeld(t, name)
	testutil.Eventually(t, "ls to list the lock", func() bool { return strings.Contains(s.expect(t, 0, `(?s).*`, "ls"), name) })
	s.expect(t, 0, fmt.Sprint(h.token), "show", name)
	h.finish()
	s.expectFree(t, name)
}

func (s system) testHandle(t *testing.T) {
	handle := s.expect(t, 0, `(?m)^\S+$`, "acquire", longTTL, "detached")
	s.expectHeld(t, "detached")
	s.expect(t, 0, "", "renew", handle)
	s.expect(t, 0, "", "release", handle)
	s.expectFree(t, "detached")
}

func (s system) testPeriods(t *testing.T) {
	for name, period := range map[string]string{"every": "--every=1h", "schedule": "--schedule=CRON_TZ=Europe/Berlin 0 0 29 2 *"} {
		s.expect(t, 0, "(?m)^ran$", "run", period, name, "--", "echo", "ran")
		s.expect(t, 9, "", "run", period, "--skip-exit=9", name, "--", "echo", "ran")
	}
}

func (s system) testLatch(t *testing.T) {
	s.expect(t, 0, "", "latch", "set", "parts", "2")
	waiter := s.start(t, "latch", "wait", "parts")
	s.expect(t, 0, "", "latch", "down", "parts")
	s.expect(t, exitTimeout, "parts", "latch", "wait", "--wait=1s", "parts")
	s.expect(t, 0, "", "latch", "down", "parts")
	waiter.expect(0, "")
}

func (s system) testNestedRun(t *testing.T) {
	for _, inner := range []string{"outer", "inner"} {
		s.expect(t, 7, "^$", "run", "outer", "--", s.program("holdfast"), "run", "--no-wait", inner, "--", s.program("job"), "exit", "7")
	}
	h := s.startHolder(t, "--ttl=5s", "outer", "--", s.program("holdfast"), "run", "outer").awaitJob()
	s.expect(t, 0, "outer", "unlock", "--yes", "outer")
	h.expect(exitLost, "terminating the command")
	h.checkJobEnded()
}

func (s system) testServe(t *testing.T) {
	h := s.startHolder(t, "on-the-page").awaitJob()
	server := s.start(t, "serve", "--listen=127.0.0.1:0")
	login, addr := server.await(`http://\S+/login\S+`), server.await(`127\.0\.0\.1:\d+`)
	jar, err := cookiejar.New(nil)
	servertest.Check(t, err)
	browser := http.Client{Jar: jar}
	reply, err := browser.Get(login)
	servertest.Check(t, err)
	servertest.Check(t, reply.Body.Close())
	testutil.Eventually(t, "the lock on the console's page", func() bool {
		reply, err := browser.Get("http://" + addr)
		servertest.Check(t, err)
		defer reply.Body.Close()
		page, err := io.ReadAll(reply.Body)
		servertest.Check(t, err)
		return bytes.Contains(page, []byte("on-the-page"))
	})
	s.expect(t, exitUnavailable, "already in use; choose another port", "serve", "--listen="+addr)
	h.finish()
}
