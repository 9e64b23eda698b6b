//go:build !linux

package sqlitestore

import "errors"

const canWatch = false

// watcher is a stub. Waiters poll on this system.
type watcher struct{}

func newWatcher(string) (*watcher, error) { return nil, errors.ErrUnsupported }
func (*watcher) read(func(string)) error  { return errors.ErrUnsupported }
func (*watcher) add(string) error         { return errors.ErrUnsupported }
func (*watcher) close()                   {}
