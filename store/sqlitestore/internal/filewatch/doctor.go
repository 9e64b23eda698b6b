package filewatch

import (
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// Diagnose checks that files in d can be watched.
func Diagnose(d statedir.Dir) driver.Finding {
	f := driver.Finding{Check: "wake-ups", Severity: driver.Fine, Found: "waiters poll at least four times a second when they are next; inotify requires Linux"}
	if !Supported {
		return f
	}
	w, err := newWatcher(d.Path)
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
