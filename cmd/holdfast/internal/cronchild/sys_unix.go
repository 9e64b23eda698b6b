//go:build unix

package cronchild

import "syscall"

func closeOnExec(fd int) { syscall.CloseOnExec(fd) }
