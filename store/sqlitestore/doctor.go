package sqlitestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
)

// Diagnose implements driver.Doctor. It checks the directory's location, free disk
// space, database integrity and waiter notifications.
// It does not create a missing store, but tests a temporary one in the same place.
func (s *Store) Diagnose(ctx context.Context) (found []driver.Finding, err error) {
	var damage []string
	err = s.view(ctx, func(q *queries) (err error) {
		damage, err = q.strings("quick_check")
		return err
	})
	// Another user's directory may work for that user. One that belongs to root was more
	// likely created by mistake, so it remains an error.
	if e, ok := errors.AsType[*ownerError](err); ok && e.uid != 0 {
		return []driver.Finding{{Check: driver.ProbeCheck, Severity: driver.Unchecked, Found: err.Error()}}, nil
	}
	switch {
	case err == nil:
		found = []driver.Finding{s.dir.diagnoseLocation(), s.dir.diagnoseDisk(), diagnoseDatabase(damage), s.dir.diagnoseWatch()}
	case errors.Is(err, errNoStore):
		found, err = s.dir.diagnoseMissing(ctx)
	}
	if err != nil {
		return nil, err
	}
	if other := s.dir.otherDefault(); other != "" {
		found = append(found, driver.Finding{
			Check: "default-folder", Severity: driver.Warning,
			Found:    fmt.Sprintf("this user has a second default store in %q", other),
			Risk:     "Processes with a different XDG_STATE_HOME, such as cron jobs, do not exclude this one.",
			Remedy:   "Give all of them the same directory:",
			Settings: []driver.Setting{{Where: "--store", Line: "sqlite:" + (&url.URL{Path: s.dir.path}).EscapedPath()}},
		})
	}
	return found, nil
}

// diagnoseMissing runs all checks, including the client's probe, on a temporary store in
// the nearest directory that exists.
func (d stateDir) diagnoseMissing(ctx context.Context) ([]driver.Finding, error) {
	path, err := d.mkdirTemp()
	if err != nil {
		return nil, wrapFileError(err)
	}
	defer os.RemoveAll(path)
	c, err := New(&Options{Dir: path})
	if err != nil {
		return nil, err
	}
	defer c.Close(ctx)
	if err := (stateDir{path: path}).createDatabase(); err != nil {
		return nil, wrapFileError(err)
	}
	found, err := c.Diagnose(ctx)
	for i, f := range found {
		switch {
		case f.Check == "disk": // its remedy must name a path that remains
			found[i] = stateDir{path: filepath.Dir(path)}.diagnoseDisk()
		case f.Check == "database" && f.Severity == driver.Fine:
			found[i].Found = "not created yet; a temporary one was tested"
		}
	}
	return found, cmp.Or(errors.Unwrap(err), err) // the caller names the operation again
}

// mkdirTemp creates a temporary directory where the first client would have to write.
func (d stateDir) mkdirTemp() (string, error) {
	parent := d.path
	for {
		_, err := os.Lstat(parent)
		if !errors.Is(err, fs.ErrNotExist) || d.shared && parent != d.path { // see mkdir
			break
		}
		parent = filepath.Dir(parent)
	}
	path, err := os.MkdirTemp(parent, ".holdfast-doctor-")
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		e.Op, e.Path = "create a store in", d.path
		if d.shared {
			err = d.sharedMkdirError(err)
		}
	}
	return path, err
}

// diagnoseLocation warns about temporary directories, which may be deleted along with
// their locks.
func (d stateDir) diagnoseLocation() driver.Finding {
	for _, dir := range []string{os.TempDir(), "/tmp", "/var/tmp"} {
		if rel, err := filepath.Rel(dir, d.path); err == nil && rel != ".." && !strings.HasPrefix(rel, "../") {
			return driver.Finding{
				Check: "folder", Severity: driver.Warning,
				Found:    "the state directory is in a temporary location that the system may clean up",
				Risk:     "If it is deleted, all its locks are lost, and holders do not notice until their next renewal.",
				Remedy:   "Switch all clients to a permanent directory:",
				Settings: []driver.Setting{{Where: "--store", Line: "sqlite:/srv/app/locks"}},
			}
		}
	}
	return driver.Finding{Check: "folder", Severity: driver.Fine, Found: "on a local disk, not in a temporary location"}
}

// minFreeSpace is the warning threshold. The database needs far less.
const minFreeSpace = 16 << 20

func (d stateDir) diagnoseDisk() driver.Finding {
	f := driver.Finding{Check: "disk", Severity: driver.Fine, Found: "enough free space"}
	free, err := freeSpace(d.path)
	switch {
	case err != nil:
		f.Severity, f.Found = driver.Unchecked, "cannot determine free disk space: "+err.Error()
	case free < minFreeSpace:
		f.Severity, f.Found = driver.Warning, fmt.Sprintf("%d kB of disk space left", free>>10)
		f.Risk = "If the disk fills up, locks cannot be acquired or renewed, and leases end at their deadlines."
		f.Remedy = "Free some space. To see disk usage:"
		f.Settings = []driver.Setting{{Where: "shell", Line: "df -h " + d.path}}
	}
	return f
}

// diagnoseDatabase converts the result of SQLite's quick_check to a finding.
func diagnoseDatabase(damage []string) driver.Finding {
	if len(damage) == 1 && damage[0] == "ok" {
		return driver.Finding{Check: "database", Severity: driver.Fine, Found: "integrity check passed"}
	}
	return driver.Finding{
		Check: "database", Severity: driver.Critical, Found: "damaged: " + strings.Join(damage, "; "),
		Risk:   "Any lock may be refused or wrongly appear free.",
		Remedy: "Stop all clients, then move the state directory away. This discards all its locks.",
	}
}

func (d stateDir) diagnoseWatch() driver.Finding {
	f := driver.Finding{Check: "wake-ups", Severity: driver.Fine, Found: "the first waiter polls four times a second; inotify requires Linux"}
	if !canWatch {
		return f
	}
	w, err := newWatcher(d.path)
	if err == nil {
		w.close()
		f.Found = "waiters are notified immediately"
		return f
	}
	const setting = "fs.inotify.max_user_instances"
	f.Severity, f.Found = driver.Warning, "waiters cannot be notified of a holder's death: "+err.Error()
	f.Risk = "The first waiter polls four times a second instead, and holders notice a revocation only when they renew."
	f.Remedy = "Raise the per-user limit on inotify instances:"
	f.Settings = []driver.Setting{
		{Where: "sysctl.conf", Line: setting + " = 1024"},
		{Where: "shell", Line: "sysctl -w " + setting + "=1024"},
	}
	return f
}
