//go:build soak

package sqlitestore_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// unshare returns a command line that runs a program in new namespaces.
func unshare(t *testing.T, flags ...string) []string {
	t.Helper()
	args := append([]string{"unshare", "--fork", "--kill-child"}, flags...)
	if os.Geteuid() != 0 {
		args = append(args, "--user", "--map-root-user")
	}
	if out, err := exec.Command(args[0], append(args[1:], "true")...).CombinedOutput(); err != nil {
		testutil.Missing(t, fmt.Sprintf("namespaces (util-linux 2.36, and root or user namespaces): %q: %v: %s", args, err, out))
	}
	return args
}

// Processes whose monotonic clocks have different offsets agree on a hold's remaining
// time.
func TestTimeNamespace(t *testing.T) {
	for _, shift := range []string{"100000", "-30"} {
		t.Run(shift, func(t *testing.T) {
			dir := tempDir(t)
			s := open(t, dir)
			p := start(t, dir, unshare(t, "--time", "--monotonic", shift)...)
			mustTry(t, s, "ours", time.Hour)
			p.Want("busy 1h0m0s", "try ours 1m")
			p.Want("ok", "try theirs 1h")
			if b := mustBeBusy(t, s, "theirs"); b.Left.Round(time.Minute) != time.Hour {
				t.Errorf("a fresh hold of 1h has %v left", b.Left)
			}
		})
	}
}

// Values use another clock than holds, which has an offset of its own.
func TestTimeNamespaceAge(t *testing.T) {
	dir := tempDir(t)
	start(t, dir, unshare(t, "--time", "--monotonic", "200000", "--boottime", "100000")...).Want("ok", "put n")
	if v, err := open(t, dir).Get(t.Context(), "n"); err != nil || v.Version != 1 || v.Age < 0 || v.Age > time.Hour {
		t.Errorf("Get = %+v, %v; want a fresh value", v, err)
	}
}

// Processes in different time namespaces agree that a hold has expired.
func TestTimeNamespaceExpiry(t *testing.T) {
	dir := tempDir(t)
	s := open(t, dir)
	p := start(t, dir, unshare(t, "--time", "--monotonic", "100000")...)
	p.Want("ok", "try n 200ms")
	if _, err := acquire(timeoutContext(t), s, request("n", 200*time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	p.Want("ok", "lock n 1h")
	mustBeBusy(t, s, "n")
}

// Locks work between processes that cannot see each other's PIDs or have the same PID.
func TestB015LivenessAcrossNamespaces(t *testing.T) {
	dir := tempDir(t)
	a := start(t, dir, unshare(t, "--pid")...)
	b := start(t, dir, unshare(t, "--pid")...) // both are process 1
	c := open(t, dir)
	a.Want("ok", "try n 1h")
	b.Want("busy 1h0m0s", "try n 1m")
	mustBeBusy(t, c, "n")
	a.Kill()
	b.Want("ok", "lock n 1h")
	mustBeBusy(t, c, "n")
	b.Kill()
	if _, err := acquire(timeoutContext(t), c, request("n", time.Minute)); err != nil {
		t.Fatal(err)
	}
}

func TestFullDisk(t *testing.T) {
	// The directory is on a 400 kB file system that only the helper process sees.
	dir := t.TempDir()
	wrapper := append(unshare(t, "--mount"), "sh", "-ec",
		`mount -t tmpfs -o size=400k,mode=0700 none "$1"; head -c 100k /dev/zero >"$1/other"; shift; exec "$@"`, "sh", dir)
	p := start(t, dir, wrapper...)
	// Once the disk is full, the error says so. A release also appends to the log, so it
	// is certain to succeed only after some space is freed.
	full := "error store refused for now: " + filepath.Join(dir, "locks.db") + ": the disk is full: database or disk is full (13); free some space"
	p.Want(full, "fill 1000")
	p.Want("ok", "remove other")
	p.Want("ok", "release %01000d", 0)
	p.Want(full, "fill 1000")
	// A grant that splits pages needs several times the space of a ping, so use up what it left.
	for range 5 {
		p.Call("ping")
	}
	p.Want(full, "ping")

	// An existing database with no space for its WAL index is reported the same way.
	src, dst := tempDir(t), t.TempDir()
	s := newStore(t, src)
	mustTry(t, s, "any", time.Minute)
	if err := s.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	fullDisk := append(unshare(t, "--mount"), "sh", "-ec", `
		mount -t tmpfs -o size=400k,mode=0700 none "$2"
		cp -R "$1/." "$2"
		head -c 1M /dev/zero >"$2/rest" 2>/dev/null || true # until it is full
		shift 2
		exec "$@"`, "sh", src, dst)
	full = "error store refused for now: " + filepath.Join(dst, "locks.db") + ": the disk is full: disk I/O error (4874); free some space"
	start(t, dst, fullDisk...).Want(full, "ping")
}

// Diagnose warns about conditions that would break notifications or locking.
func TestDoctor(t *testing.T) {
	dir := t.TempDir()
	small := append(unshare(t, "--mount"), "sh", "-ec",
		`mount -t tmpfs -o size=9m,mode=0700 none "$1"; shift; exec "$@"`, "sh", dir)
	p := start(t, dir, small...)
	p.Want("warning: 9", "doctor disk") // a little over 9,000 kB
	p.Want("ok", "ping")
	p.Want("fine: integrity check passed", "doctor database")
	p.Want("fine: waiters are notified immediately", "doctor wake-ups")
	p.Want("warning: the state directory is in a temporary location", "doctor folder")

	noInotify := []string{"unshare", "--user", "--map-root-user", "sh", "-ec", `echo 0 >/proc/sys/user/max_inotify_instances; exec "$@"`, "sh"}
	p = start(t, tempDir(t), noInotify...)
	p.Want("warning: waiters cannot be notified of a holder's death: inotify", "doctor wake-ups")
}

func TestRemoteFileSystem(t *testing.T) {
	dir := t.TempDir()
	wrapper := append(unshare(t, "--mount"), "sh", "-ec",
		`exec 3<>/dev/fuse; mount -i -t fuse -o fd=3,rootmode=040000,user_id=1,group_id=1 none "$1"; shift; exec "$@"`, "sh", dir)
	p := start(t, filepath.Join(dir, "a", "b"), wrapper...)
	p.Want("error store refused: "+filepath.Join(dir, "a", "b")+" is on FUSE", "ping")
}
