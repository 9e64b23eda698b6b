//go:build !linux

package filewatch

import "errors"

// Supported reports whether file notifications are supported on this system.
const Supported = false

// watcher is a stub. Waiters poll on this system.
type watcher struct{}

func newWatcher(string) (*watcher, error) { return nil, errors.ErrUnsupported }
func (*watcher) read(func(string)) error  { return errors.ErrUnsupported }
func (*watcher) add(string) error         { return errors.ErrUnsupported }
func (*watcher) close()                   {}
