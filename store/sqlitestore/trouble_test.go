//go:build linux || darwin || freebsd

package sqlitestore_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// readFiles reads each regular file in dir, as a backup does.
func readFiles(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if !e.Type().IsRegular() {
			continue
		}
		_, readErr := os.ReadFile(filepath.Join(dir, e.Name()))
		err = errors.Join(err, readErr)
	}
	return err
}

// mustBeBlockedBy checks that s cannot write, and that the error names p.
func mustBeBlockedBy(t *testing.T, s *sqlitestore.Store, p *worker.Process) {
	t.Helper()
	// On a busy machine, the timeout can end before the first attempt.
	testutil.Eventually(t, "the error names the writer", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		err := s.Ping(ctx)
		if !errors.Is(err, driver.ErrUnavailable) {
			t.Fatalf("Ping = %v, want ErrUnavailable", err)
		}
		return strings.Contains(err.Error(), fmt.Sprintf("locked by pid %d;", p.Cmd.Process.Pid))
	})
}

func TestStoppedWriter(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	holder, dead, writer := open(t, dir), start(t, dir), start(t, dir)
	defer writer.Kill()
	mustTry(t, holder, "n", time.Hour)
	dead.Want("ok", "try dead 1h")
	writer.Want("ok", "ping")
	writer.Want("ok", "stall")
	dead.Kill()
	for _, s := range []*sqlitestore.Store{holder, open(t, dir)} {
		if hs, err := s.Inspect(t.Context(), ""); err != nil || len(hs) != 1 || hs[0].Name != "n" {
			t.Errorf("Inspect = %+v, %v; want the lock n", hs, err)
		}
		if _, err := s.Diagnose(t.Context()); err != nil {
			t.Errorf("Diagnose = %v", err)
		}
		mustBeBlockedBy(t, s, writer)
	}
}

func TestHolderReadsDirectory(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("not applicable: the guard's locks need Linux")
	}
	t.Run("between writes", func(t *testing.T) {
		dir := tempDir(t)
		s, other := open(t, dir), start(t, dir)
		g := mustTry(t, s, "n", time.Hour)
		if err := readFiles(dir); err != nil {
			t.Fatal(err)
		}
		other.Want("busy", "try n 1h")
		other.Want("ok", "reopen")
		if err := renew(t, s, g.Hold); err != nil {
			t.Errorf("Renew = %v", err)
		}
		closeStore(t, s)
		if left := globPrefix(t, dir, "locks.db-"); len(left) > 0 {
			t.Errorf("the last client left %q", left)
		}
	})
	t.Run("during a write", func(t *testing.T) {
		dir := tempDir(t)
		writer := start(t, dir)
		defer writer.Kill()
		writer.Want("ok", "ping")
		writer.Want("ok", "stall")
		writer.Want("ok", "read")
		mustBeBlockedBy(t, open(t, dir), writer)
	})
}

// diagnose returns the severity of a check in a client's diagnosis, or 0.
func diagnose(t *testing.T, o *sqlitestore.Options, check string) driver.Severity {
	t.Helper()
	o.Client.Timeout = testutil.Timeout
	c, err := sqlitestore.New(o)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	found, err := c.Diagnose(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if i := slices.IndexFunc(found, func(f driver.Finding) bool { return f.Check == check }); i >= 0 {
		return found[i].Severity
	}
	return 0
}

func TestLookingLeavesNothing(t *testing.T) {
	t.Parallel()
	for _, path := range []string{".", "missing", "missing/too", "shared"} {
		top := tempDir(t)
		mkdir(t, top, 0o700)
		dir := filepath.Join(top, path)
		if _, err := open(t, dir).Inspect(t.Context(), ""); err != nil {
			t.Errorf("%s: Inspect = %v", path, err)
		}
		began := time.Now()
		got := diagnose(t, options(dir), "probe")
		stalled := got == driver.Critical && time.Since(began) >= storetest.UnlockLimit
		if got != driver.Fine && got != driver.Warning && !stalled { // a busy machine is slow
			t.Errorf("%s: the probe is %v", path, got)
		}
		if left, _ := os.ReadDir(top); len(left) > 0 {
			t.Errorf("%s: left behind: %v", path, left)
		}
	}
}

func TestMissingStoreInMissingTemporaryDirectoryGetsAWarning(t *testing.T) {
	top, err := os.MkdirTemp("/dev/shm", "holdfast") // Everything below /tmp gets the warning anyway.
	if err != nil {
		t.Skip("not applicable: the system has no /dev/shm")
	}
	defer os.RemoveAll(top)
	t.Setenv("TMPDIR", filepath.Join(top, "tmp"))
	if got := diagnose(t, options(filepath.Join(top, "tmp", "locks")), "folder"); got != driver.Warning {
		t.Errorf("the folder is %v, want a warning", got)
	}
}

func TestOtherUsersDirectoryIsUnchecked(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("not applicable: only root can create a directory for another user")
	}
	dir := tempDir(t)
	mkdir(t, dir, 0o700)
	chown(t, dir)
	if got := diagnose(t, options(dir), "probe"); got != driver.Unchecked {
		t.Errorf("the probe is %v, want unchecked", got)
	}
}

func TestDoctorReportsTwoDefaultDirectoriesInAContainer(t *testing.T) {
	t.Setenv("container", "podman")
	home, state := t.TempDir(), t.TempDir()
	t.Setenv("HOME", home)
	use := func(xdg string, want bool) {
		t.Helper()
		t.Setenv("XDG_STATE_HOME", xdg)
		closeStore(t, initStore(t, ""))
		if got := diagnose(t, &sqlitestore.Options{}, "default-folder"); (got == driver.Warning) != want {
			t.Errorf("XDG_STATE_HOME=%s: the finding is %v", xdg, got)
		}
	}
	use("", false)
	if err := os.Symlink(".local/state", home+"/link"); err != nil {
		t.Fatal(err)
	}
	use(home+"/link", false)
	use(state, true)
	use("", true)
	if err := os.RemoveAll(state); err != nil {
		t.Fatal(err)
	}
	use("", false)
}
