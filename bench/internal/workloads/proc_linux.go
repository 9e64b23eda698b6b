package workloads

import "syscall"

// childAttributes make the kernel kill a child when this process dies.
func childAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
