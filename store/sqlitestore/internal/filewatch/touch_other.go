//go:build !linux && !darwin && !freebsd

package filewatch

import (
	"os"
	"time"
)

func updateTimes(path string) error { return os.Chtimes(path, time.Time{}, time.Now()) }
