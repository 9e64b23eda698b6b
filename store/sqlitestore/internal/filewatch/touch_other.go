//go:build !linux && !darwin && !freebsd

package filewatch

import "errors"

func updateTimes(string) error { return errors.ErrUnsupported }
