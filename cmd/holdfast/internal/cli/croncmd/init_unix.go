//go:build unix

package croncmd

import (
	"errors"
	"os"
	"syscall"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

// runAsInit starts the daemon as a child, forwards sigs to it and reaps orphans. A reaper inside the
// daemon would steal the results of its own children, such as a store's credential plugins.
func runAsInit(sigs <-chan os.Signal) error {
	args, env := connect.MoveStoreToEnv(os.Args[1:]) // Its password must not reach the process list.
	daemon := self(args)
	daemon.Stdin, daemon.Env = os.Stdin, env
	if err := daemon.Start(); err != nil {
		return exit.Errorf(exit.NotExecutable, "cannot start the daemon: %w", err)
	}
	go func() {
		for s := range sigs {
			_ = daemon.Process.Signal(s) // It may have exited.
		}
	}()
	for {
		var status syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &status, 0, nil); {
		case err != nil && !errors.Is(err, syscall.EINTR):
			return err
		case pid == daemon.Process.Pid:
			return exit.Silent(proc.StatusOf(status).Code)
		}
	}
}
