package sqlitestore

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
)

// Diagnose implements driver.Doctor. It checks the directory's location, free disk
// space, database integrity and waiter notifications.
func (s *Store) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	var damage []string
	err := s.withSession(ctx, func(sess *session) error {
		return sess.db.read(ctx, func(q *queries) (err error) {
			damage, err = q.strings("quick_check")
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	return []driver.Finding{s.dir.diagnoseLocation(), s.dir.diagnoseDisk(), diagnoseDatabase(damage), s.dir.diagnoseWatch()}, nil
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
	f := driver.Finding{Check: "wake-ups", Severity: driver.Fine, Found: "waiters poll four times a second; notifications require Linux"}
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
	f.Severity, f.Found = driver.Warning, "waiters cannot be notified: "+err.Error()
	f.Risk = "Waiters poll four times a second instead, which adds latency and CPU load."
	f.Remedy = "Raise the per-user limit on inotify instances:"
	f.Settings = []driver.Setting{
		{Where: "sysctl.conf", Line: setting + " = 1024"},
		{Where: "shell", Line: "sysctl -w " + setting + "=1024"},
	}
	return f
}
