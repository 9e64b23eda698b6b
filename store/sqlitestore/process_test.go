//go:build linux || darwin || freebsd

package sqlitestore_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

func newOwner() string {
	return fmt.Sprintf("00000000-0000-4000-8000-%012d:%d", os.Getpid(), rand.Int64())
}

// open returns a Store in dir that is closed when the test ends.
func open(t testing.TB, dir string) *sqlitestore.Store {
	t.Helper()
	s := newStore(t, dir)
	t.Cleanup(func() {
		if err := s.Close(context.Background()); err != nil {
			t.Errorf("Close: %v", err)
		}
	})
	return s
}

func tempDir(t testing.TB) string { return filepath.Join(t.TempDir(), "locks") }

// timeoutContext returns a context that expires after testutil.Timeout.
func timeoutContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	t.Cleanup(cancel)
	return ctx
}

// mustBeBusy checks that Try returns Busy, and returns it.
func mustBeBusy(t testing.TB, s *sqlitestore.Store, name string) *driver.Busy {
	t.Helper()
	_, err := s.Try(t.Context(), request(name, time.Minute))
	var b *driver.Busy
	if !errors.As(err, &b) {
		t.Fatalf("Try of a held name: %v", err)
	}
	return b
}

// mustTry acquires the lock with a single Try.
func mustTry(t testing.TB, s *sqlitestore.Store, name string, ttl time.Duration) driver.Grant {
	t.Helper()
	g, err := s.Try(t.Context(), request(name, ttl))
	if err != nil {
		t.Fatalf("Try of a free name: %v", err)
	}
	return g
}

// awaitWaiters blocks until n clients are waiting for name.
func awaitWaiters(t testing.TB, s *sqlitestore.Store, name string, n int) {
	t.Helper()
	testutil.Eventually(t, fmt.Sprintf("%d clients wait for %q", n, name), func() bool {
		hs, err := s.Inspect(t.Context(), name)
		if err != nil {
			t.Fatal(err)
		}
		return len(hs) == 1 && hs[0].Waiters == n
	})
}

func TestKillFreesAtOnce(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	a, b := start(t, dir), open(t, dir)
	b.DisableRecheck()
	a.Want("ok", "try n 1h")
	mustBeBusy(t, b, "n")
	done := make(chan error)
	go func() {
		_, err := acquire(timeoutContext(t), b, request("n", time.Minute))
		done <- err
	}()
	testutil.Eventually(t, "the waiter watches the holder", b.WatchesHolder)
	a.Kill()
	if err := <-done; err != nil {
		t.Fatalf("the waiter failed: %v", err)
	}
}

func TestTryAfterKill(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	a, b := start(t, dir), open(t, dir)
	a.Want("ok", "try n 1h")
	a.Want("ok", "try m 1h")
	a.Kill()
	mustTry(t, b, "n", time.Minute)
	hs, err := b.Inspect(t.Context(), "")
	if err != nil || len(hs) != 1 {
		t.Errorf("Inspect = %+v, %v; want no holds of the dead client", hs, err)
	}
	if left := globPrefix(t, dir, "client-"); len(left) != 1 {
		t.Errorf("liveness files = %q, want only the live client's", left)
	}
}

func TestInspectAfterKill(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	a, b, s := start(t, dir), start(t, dir), open(t, dir)
	a.Want("ok", "try n 1h")
	mustTry(t, s, "m", time.Hour)
	b.Send("lock m 1h")
	awaitWaiters(t, s, "m", 1)
	a.Kill()
	b.Kill()
	hs, err := s.Inspect(t.Context(), "")
	if err != nil || len(hs) != 1 || hs[0].Name != "m" || hs[0].Waiters != 0 {
		t.Errorf("Inspect = %+v, %v; want only the live client's hold, without waiters", hs, err)
	}
}

// Users in one group exclude each other, and each can clean up after the other's
// process dies.
func TestUsersShareDirectory(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("not applicable: only root can become another user")
	}
	top := t.TempDir()
	dir := filepath.Join(top, "shared")
	if err := errors.Join(os.Chmod(filepath.Dir(top), 0o755), os.Chmod(top, 0o755),
		os.Mkdir(dir, 0o700), os.Chown(dir, 0, nobody), os.Chmod(dir, 0o770|os.ModeSetgid)); err != nil {
		t.Fatal(err)
	}
	for _, rootFirst := range []bool{true, false} {
		root, user := start(t, dir), start(t, dir)
		user.Want("ok", "setuid")
		a, b := root, user
		if !rootFirst {
			a, b = user, root
		}
		a.Want("ok", "try n 1h")
		b.Want("busy", "try n 1m")
		b.Send("lock n 1h")
		a.Kill()
		if got := b.Reply(); got != "ok" {
			t.Errorf("rootFirst=%v: the waiter's reply = %q, want ok", rootFirst, got)
		}
		b.Want("ok", "release n")
		b.Close()
	}
}

// A client recovers after its row is deleted.
func TestRemovedClient(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	s := open(t, dir)
	if err := s.Ping(t.Context()); err != nil {
		t.Fatal(err)
	}
	execSQL(t, filepath.Join(dir, "locks.db"), "DELETE FROM clients")
	g := mustTry(t, s, "n", time.Hour)
	other := open(t, dir)
	mustBeBusy(t, other, "n")
	if err := renew(t, s, g.Hold); err != nil {
		t.Error(err)
	}
	// The same applies to a client that is about to wait.
	execSQL(t, filepath.Join(dir, "locks.db"), "DELETE FROM clients WHERE id NOT IN (SELECT client FROM holds)")
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() {
		_, err := acquire(ctx, other, request("n", time.Minute))
		done <- err
	}()
	awaitWaiters(t, s, "n", 1)
	cancel()
	<-done
}

func globPrefix(t testing.TB, dir, prefix string) []string {
	t.Helper()
	m, err := filepath.Glob(filepath.Join(dir, prefix+"*"))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestChildKeepsLock(t *testing.T)     { testChildKeeps(t, "try") }
func TestChildKeepsReadLock(t *testing.T) { testChildKeeps(t, "share") }

func TestChildKeepsPermits(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	a, b := start(t, dir), open(t, dir)
	a.Want("ok", "permit n 1h")
	pid, err := strconv.Atoi(a.Call("spawn"))
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Kill(pid, syscall.SIGKILL)
	a.Kill()
	b.DisableRecheck()
	if _, err := b.Try(t.Context(), onePermit(request("n", 2*time.Hour))); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Try(t.Context(), onePermit(request("n", time.Hour))); !errors.As(err, new(*driver.Busy)) {
		t.Fatalf("Try = %v, want Busy", err)
	}
	done := make(chan error)
	go func() {
		_, err := acquire(timeoutContext(t), b, onePermit(request("n", time.Minute)))
		done <- err
	}()
	testutil.Eventually(t, "the waiter watches the holders", b.WatchesHolder)
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if err := <-done; err != nil {
		t.Fatalf("the waiter failed: %v", err)
	}
}

func testChildKeeps(t *testing.T, command string) {
	t.Parallel()
	dir := tempDir(t)
	a, b := start(t, dir), open(t, dir)
	a.Want("ok", "%s n 1h", command)
	pid, err := strconv.Atoi(a.Call("spawn"))
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Kill(pid, syscall.SIGKILL)
	a.Kill()
	b.DisableRecheck()
	mustBeBusy(t, b, "n")
	done := make(chan error)
	go func() {
		_, err := acquire(timeoutContext(t), b, request("n", time.Minute))
		done <- err
	}()
	testutil.Eventually(t, "the waiter watches the holder", b.WatchesHolder)
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if err := <-done; err != nil {
		t.Fatalf("the waiter failed: %v", err)
	}
}

// An inherited hold is not renewed, so it expires.
func TestChildIsBoundByTTL(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	a, b := start(t, dir), open(t, dir)
	a.Want("ok", "try n 300ms")
	pid, err := strconv.Atoi(a.Call("spawn"))
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Kill(pid, syscall.SIGKILL)
	a.Kill()
	if _, err := acquire(timeoutContext(t), b, request("n", time.Minute)); err != nil {
		t.Fatal(err)
	}
}

func TestCloseKeepsHolds(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	a, b := newStore(t, dir), open(t, dir)
	mustTry(t, a, "n", time.Hour)
	closeStore(t, a)
	if left := mustBeBusy(t, b, "n").Left; left > time.Hour {
		t.Errorf("the hold has %v left, want at most its TTL of 1h", left)
	}
	execSQL(t, filepath.Join(dir, "locks.db"), "UPDATE holds SET expires = 0")
	mustTry(t, b, "n", time.Minute)
}

const nobody = 65534

func TestOpenAtOnce(t *testing.T) { openAtOnce(t, 4) }

// openAtOnce lets n processes create the same store concurrently.
func openAtOnce(t *testing.T, n int) {
	dir := filepath.Join(t.TempDir(), "a", "b", "locks")
	var ps []*worker.Process
	for range n {
		ps = append(ps, start(t, dir))
	}
	for _, p := range ps {
		p.Send("ping")
	}
	for _, p := range ps {
		if got := p.Reply(); got != "ok" {
			t.Errorf("reply to ping = %q, want ok", got)
		}
	}
	if left := globPrefix(t, dir, "new-"); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

func TestCounter(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	file := filepath.Join(t.TempDir(), "counter")
	if err := os.WriteFile(file, []byte("0"), 0o600); err != nil {
		t.Fatal(err)
	}
	procs, times := 4, testutil.Rounds(t, 10, 50)
	if testutil.Soak {
		procs = 8
	}
	var ps []*worker.Process
	for range procs {
		p := start(t, dir)
		p.Send("count %s %d", file, times)
		ps = append(ps, p)
	}
	for _, p := range ps {
		if got := p.Reply(); got != "ok" {
			t.Fatal(got)
		}
	}
	b, err := os.ReadFile(file)
	if err != nil || string(b) != fmt.Sprint(procs*times) {
		t.Errorf("the counter is %s, %v; want %d", b, err, procs*times)
	}
}
