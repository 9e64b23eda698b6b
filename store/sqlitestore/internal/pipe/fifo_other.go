//go:build !linux && !darwin && !freebsd

package pipe

import (
	"errors"
	"os"
)

func createFIFO(string) (*os.File, error) { return nil, errors.ErrUnsupported }
func writeFIFO(string, []byte) error      { return errors.ErrUnsupported }
