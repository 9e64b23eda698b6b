package joboutput

import "errors"

// These functions are not needed, because Windows has no daemon.

func readNow(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }

func executable() string { return "" }
