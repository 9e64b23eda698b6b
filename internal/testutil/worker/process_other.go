//go:build !unix

package worker

import "syscall"

func ownGroup() *syscall.SysProcAttr { return nil }
