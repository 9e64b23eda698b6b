//go:build !linux && !darwin && !freebsd

package sqlitestore

import (
	"errors"
	"os"
)

func updateTimes(string) error            { return errors.ErrUnsupported }
func createFIFO(string) (*os.File, error) { return nil, errors.ErrUnsupported }
func writeFIFO(string, []byte) error      { return errors.ErrUnsupported }
