//go:build !linux

package interop

import "os/exec"

// dieWithParent does nothing on this system. Drivers exit when their input closes.
func dieWithParent(*exec.Cmd) {}
