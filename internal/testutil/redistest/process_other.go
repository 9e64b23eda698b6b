//go:build !linux

package redistest

import "os/exec"

func bind(*exec.Cmd) {}
