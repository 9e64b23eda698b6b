//go:build !linux

package sqlitestore

import "os"

// lockRange does nothing, so only SQLite's own locks apply.
func lockRange(*os.File, lockMode, byteRange) error { return nil }
