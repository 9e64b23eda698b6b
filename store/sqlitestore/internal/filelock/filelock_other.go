//go:build !linux && !darwin && !freebsd && !windows

package filelock

import (
	"errors"
	"os"
)

func OpenDir(string) (*os.File, error)    { return nil, errors.ErrUnsupported }
func TryShared(*os.File) (bool, error)    { return false, errors.ErrUnsupported }
func TryExclusive(*os.File) (bool, error) { return false, errors.ErrUnsupported }
func AwaitExclusive(*os.File)             {}
func UnlockAndClose(*os.File)             {}

func FindExclusive(*os.File, Range) (pid int, extent Range, ok bool) { return 0, Range{}, false }
