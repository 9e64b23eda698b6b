package statedir

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"github.com/holdfast-go/holdfast/driver"
)

// DiagnoseLocation warns about temporary directories, which may be deleted along with
// their locks.
func (d Dir) DiagnoseLocation() driver.Finding {
	example := "sqlite:/srv/app/locks"
	if runtime.GOOS == "windows" {
		example = `sqlite:C:\app\locks`
	}
	for _, dir := range []string{os.TempDir(), "/tmp", "/var/tmp"} {
		if rel, err := filepath.Rel(dir, d.Path); err == nil && filepath.IsLocal(rel) {
			return driver.Finding{
				Check: "folder", Severity: driver.Warning,
				Found:    "the state directory is in a temporary location that the system may clean up",
				Risk:     "If it is deleted, all its locks are lost, and holders do not notice until their next renewal.",
				Remedy:   "Switch all clients to a permanent directory:",
				Settings: []driver.Setting{{Where: "--store", Line: example}},
			}
		}
	}
	return driver.Finding{Check: "folder", Severity: driver.Fine, Found: "on a local disk, not in a temporary location"}
}

// minFreeSpace is the warning threshold. The database needs far less.
const minFreeSpace = 16 << 20

// DiagnoseDisk warns if the disk is nearly full.
func (d Dir) DiagnoseDisk() driver.Finding {
	f := driver.Finding{Check: "disk", Severity: driver.Fine, Found: "enough free space"}
	free, err := freeSpace(d.Path)
	switch {
	case err != nil:
		f.Severity, f.Found = driver.Unchecked, "cannot determine free disk space: "+err.Error()
	case free < minFreeSpace:
		f.Severity, f.Found = driver.Warning, fmt.Sprintf("%d kB of disk space left", free>>10)
		f.Risk = "If the disk fills up, locks cannot be acquired or renewed, and leases end at their deadlines."
		f.Remedy = "Free some space. To see disk usage:"
		command := "df -h " + d.Path
		if runtime.GOOS == "windows" {
			command = "fsutil volume diskfree " + filepath.VolumeName(d.Path)
		}
		f.Settings = []driver.Setting{{Where: "shell", Line: command}}
	}
	return f
}

// MkdirTemp creates a temporary directory where the first client would have to write.
func (d Dir) MkdirTemp() (string, error) {
	parent := d.Path
	for {
		_, err := os.Lstat(parent)
		if !errors.Is(err, fs.ErrNotExist) || parent == filepath.Dir(parent) || d.Shared && parent != d.Path { // see mkdir
			break
		}
		parent = filepath.Dir(parent)
	}
	path := filepath.Join(parent, ".holdfast-doctor-"+rand.Text())
	err := Dir{Path: path}.mkdirPrivate()
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		e.Op, e.Path = "create a store in", d.Path
		if d.Shared {
			err = d.sharedMkdirError(err)
		}
	}
	return path, err
}
