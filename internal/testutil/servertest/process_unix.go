//go:build unix

package servertest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// nobody is the user and group ID of unprivileged processes.
const nobody = 65534

func (p *Process) setAttributes() error {
	p.cmd.SysProcAttr = dieWithParent(syscall.SIGKILL)
	if p.Forks {
		p.cmd.SysProcAttr = dieWithParent(syscall.SIGQUIT)
	}
	if !p.Unprivileged || os.Geteuid() != 0 {
		return nil
	}
	p.cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	return filepath.WalkDir(p.Dir, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, nobody, nobody))
	})
}

func (p *Process) freeze() error { return p.signalChildren(syscall.SIGSTOP) }

func (p *Process) thaw() error {
	var err error
	if p.Forks {
		err = p.signalChildren(syscall.SIGCONT)
	}
	return errors.Join(err, p.cmd.Process.Signal(syscall.SIGCONT))
}

// quit kills the children, so that they send nothing more, and lets the parent clean up.
func (p *Process) quit() error {
	return errors.Join(p.signalChildren(syscall.SIGKILL), p.cmd.Process.Signal(syscall.SIGQUIT), p.cmd.Process.Signal(syscall.SIGCONT))
}

// signalChildren stops the process, so that it neither forks nor reaps, and sends sig
// to its children.
func (p *Process) signalChildren(sig syscall.Signal) error {
	if err := p.cmd.Process.Signal(syscall.SIGSTOP); err != nil || !p.Forks {
		return err
	}
	pids, err := childrenOfStopped(p.Pid())
	for _, pid := range pids {
		_ = syscall.Kill(pid, sig) // the child may have exited
	}
	return err
}
