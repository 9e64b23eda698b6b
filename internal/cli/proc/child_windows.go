package proc

import (
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Child is a running command and its descendants. They belong to a job object, which
// kills them when this process exits.
type Child struct {
	pid     int
	changes chan os.Signal // closed when the command has exited
	code    int            // valid once changes is closed
	job     windows.Handle
}

// Start starts the command. Processes that it creates before it is assigned to the
// job object are not tracked.
func Start(s Spec, _ chan os.Signal) (*Child, error) {
	job, err := newJobObject()
	if err != nil {
		return nil, err
	}
	p, err := os.StartProcess(s.Path, s.Args, &os.ProcAttr{
		Env: s.Env, Files: []*os.File{os.Stdin, os.Stdout, os.Stderr},
		Sys: &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP},
	})
	if err != nil {
		return nil, err
	}
	c := &Child{pid: p.Pid, changes: make(chan os.Signal), job: job}
	if err := c.assignToJob(); err != nil {
		p.Kill()
		return nil, err
	}
	go func() {
		defer close(c.changes)
		c.code = 1
		if state, err := p.Wait(); err == nil {
			c.code = state.ExitCode()
		}
	}()
	return c, nil
}

func newJobObject() (windows.Handle, error) {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return 0, err
	}
	var info windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	info.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
	_, err = windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&info)), uint32(unsafe.Sizeof(info)))
	return job, err
}

func (c *Child) assignToJob() error {
	h, err := windows.OpenProcess(windows.PROCESS_SET_QUOTA|windows.PROCESS_TERMINATE, false, uint32(c.pid))
	if err != nil {
		return err
	}
	defer windows.CloseHandle(h)
	return windows.AssignProcessToJobObject(c.job, h)
}

// Reap returns the command's status once Changes is ready.
func (c *Child) Reap() Status { return Status{Exited: true, Code: c.code} }

// Forward sends CTRL_BREAK, the only signal that can be sent to a process group.
func (c *Child) Forward(os.Signal) {
	windows.GenerateConsoleCtrlEvent(windows.CTRL_BREAK_EVENT, uint32(c.pid))
}

// Terminate asks the command to exit.
func (c *Child) Terminate() { c.Forward(os.Interrupt) }

// Kill kills the command and its descendants.
func (c *Child) Kill() { windows.TerminateJobObject(c.job, 1) }

// Gone reports whether the command has exited. Its descendants are killed when this
// process exits.
func (c *Child) Gone() bool {
	select {
	case <-c.changes:
		return true
	default:
		return false
	}
}

// Windows has no job control or interrupt relay, so these methods do nothing.

func (c *Child) ResumeTimer() <-chan time.Time { return nil }

func (c *Child) HandleStop(syscall.Signal) {}

func (c *Child) Resume() {}

func (c *Child) Interrupts() <-chan os.Signal { return nil }

func (c *Child) HandlesInterrupts() bool { return false }

func (c *Child) TerminalPoll() <-chan time.Time { return nil }

// RunAsRelay returns false. The console sends Ctrl-C directly to this process.
func RunAsRelay([]string) bool { return false }

// Close leaves the job object open, because closing it would kill the remaining
// descendants.
func (c *Child) Close(bool) {}

// Exec runs the command and exits with its code. It returns only on failure.
func Exec(s Spec) error {
	c, err := Start(s, nil)
	if err != nil {
		return err
	}
	<-c.changes
	os.Exit(c.code)
	return nil
}
