//go:build unix && !linux

package watchdog

import "syscall"

// These functions are implemented only on Linux.

func setName(string) {}

func setParentDeathSignal(*syscall.SysProcAttr) {}

func killGroupOnExit(int) (cancel func()) { return func() {} }
