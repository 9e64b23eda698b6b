//go:build !linux && !darwin && !freebsd

package sqlitestore

import "errors"

func updateTimes(string) error { return errors.ErrUnsupported }
