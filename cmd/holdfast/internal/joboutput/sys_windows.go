package joboutput

import "errors"

// readNow is not needed, because Windows has no daemon.
func readNow(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }
