package servertest

import (
	"os"
	"path/filepath"
	"testing"
)

// Backup copies a directory below p.Dir while the process is frozen. The function that it returns
// kills the process and puts the copy back.
func (p *Process) Backup(tb testing.TB, dir string) (restore func()) {
	tb.Helper()
	data, backup := filepath.Join(p.Dir, dir), Dir(tb)
	Check(tb, p.Freeze())
	Check(tb, os.CopyFS(backup, os.DirFS(data)))
	Check(tb, p.Thaw())
	return func() {
		tb.Helper()
		p.Kill()
		Check(tb, os.RemoveAll(data))
		Check(tb, os.CopyFS(data, os.DirFS(backup)))
	}
}
