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

// TestTimeNamespace: a clock that runs a day ahead or behind sees live locks as
// live, from both sides.
func TestTimeNamespace(t *testing.T) {
	for _, shift := range []string{"100000", "-30"} {
		t.Run(shift, func(t *testing.T) {
			dir := folder(t)
			s := open(t, dir)
			p := start(t, dir, unshare(t, "--time", "--monotonic", shift)...)
			take(t, s, "ours", time.Hour)
			p.want("busy 1h0m0s", "try ours 1m")
			p.want("ok", "try theirs 1h")
			if b := refused(t, s, "theirs"); b.Left.Round(time.Minute) != time.Hour {
				t.Errorf("a fresh hold of 1h has %v left", b.Left)
			}
		})
	}
}

// TestTimeNamespaceExpiry: and expired ones as expired.
func TestTimeNamespaceExpiry(t *testing.T) {
	dir := folder(t)
	s := open(t, dir)
	p := start(t, dir, unshare(t, "--time", "--monotonic", "100000")...)
	p.want("ok", "try n 200ms")
	if _, err := obtain(bounded(t), s, request("n", 200*time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	p.want("ok", "lock n 1h")
	refused(t, s, "n")
}

// TestB015: two processes that cannot see each other's pid, or have the same.
func TestB015(t *testing.T) {
	dir := folder(t)
	a := start(t, dir, unshare(t, "--pid")...)
	b := start(t, dir, unshare(t, "--pid")...) // both are process 1
	c := open(t, dir)
	a.want("ok", "try n 1h")
	b.want("busy 1h0m0s", "try n 1m")
	refused(t, c, "n")
	a.kill()
	b.want("ok", "lock n 1h")
	refused(t, c, "n")
	b.kill()
	if _, err := obtain(bounded(t), c, request("n", time.Minute)); err != nil {
		t.Fatal(err)
	}
}

func TestFullDisk(t *testing.T) {
	// The folder is on a file system of 400 kB that only the other process sees.
	dir := t.TempDir()
	through := append(unshare(t, "--mount"), "sh", "-ec",
		`mount -t tmpfs -o size=400k,mode=0700 none "$1"; shift; exec "$@"`, "sh", dir)
	p := start(t, dir, through...)
	// Some names fit. The error is clear, and what is held can still be released.
	full := "error store refused for now: " + filepath.Join(dir, "locks.db") + ": the disk is full: free some space"
	p.want(full, "fill 1000")
	p.want("ok", "release %01000d", 0)
	p.want(full, "fill 1000")

	// Likewise where a database was there before, and the index of its log finds
	// no room.
	before, now := folder(t), t.TempDir()
	s := newStore(t, before)
	take(t, s, "any", time.Minute)
	if err := s.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	crowded := append(unshare(t, "--mount"), "sh", "-ec", `
		mount -t tmpfs -o size=400k,mode=0700 none "$2"
		cp -R "$1/." "$2"
		head -c 1M /dev/zero >"$2/rest" 2>/dev/null || true # until it is full
		shift 2
		exec "$@"`, "sh", before, now)
	full = "error store refused for now: " + filepath.Join(now, "locks.db") + ": the disk is full: free some space"
	start(t, now, crowded...).want(full, "ping")
}

// TestDoctor: what will stop waiters from being woken, or locks from being taken,
// is found before it does.
func TestDoctor(t *testing.T) {
	dir := t.TempDir()
	small := append(unshare(t, "--mount"), "sh", "-ec",
		`mount -t tmpfs -o size=9m,mode=0700 none "$1"; shift; exec "$@"`, "sh", dir)
	p := start(t, dir, small...)
	p.want("warning: 9", "doctor disk") // thousand kB, less the database
	p.want("fine: sound", "doctor database")
	p.want("fine: waiters are woken at once", "doctor wake-ups")
	p.want("warning: the folder is among temporary files", "doctor folder")

	deaf := []string{"unshare", "--user", "--map-root-user", "sh", "-ec", `echo 0 >/proc/sys/user/max_inotify_instances; exec "$@"`, "sh"}
	p = start(t, folder(t), deaf...)
	p.want("warning: waiters cannot be woken: inotify", "doctor wake-ups")
}

func TestDistantFileSystem(t *testing.T) {
	dir := t.TempDir()
	through := append(unshare(t, "--mount"), "sh", "-ec",
		`exec 3<>/dev/fuse; mount -i -t fuse -o fd=3,rootmode=040000,user_id=1,group_id=1 none "$1"; shift; exec "$@"`, "sh", dir)
	p := start(t, filepath.Join(dir, "a", "b"), through...)
	p.want("error store refused: "+filepath.Join(dir, "a", "b")+" is on FUSE", "ping")
}
