//go:build !linux

package filelock

import "os"

// TryRange does nothing on this system, so only SQLite's own locks apply.
func TryRange(*os.File, Mode, Range) (bool, error) { return true, nil }
