package proc

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Child is a running command and its descendants. They belong to a job object, which
// kills them when this process exits.
type Child struct {
	pid      int
	statuses chan Status
	job      windows.Handle
	detached time.Time // since when Background has found no process on this console
}

// Start starts the command. It is suspended until it belongs to the job object, so
// none of its descendants escapes. The errors carry exit codes.
func Start(s Spec, _ chan os.Signal) (*Child, error) {
	job, err := newJobObject()
	if err != nil {
		return nil, startError(s, err)
	}
	start := os.StartProcess
	if isBatchFile(s.Path) {
		start = startBatchFile
	}
	p, err := start(s.Path, s.Args, &os.ProcAttr{
		Env: s.Env, Files: []*os.File{os.Stdin, os.Stdout, os.Stderr},
		Sys: &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP | windows.CREATE_SUSPENDED},
	})
	if err != nil {
		return nil, startError(s, err)
	}
	c := &Child{pid: p.Pid, statuses: make(chan Status, 1), job: job}
	if err = c.adopt(s.Inherit); err == nil {
		err = c.resumeThreads()
	}
	if err != nil {
		p.Kill()
		return nil, startError(s, err)
	}
	go func() {
		code := 1
		if state, err := p.Wait(); err == nil {
			code = state.ExitCode()
		}
		c.statuses <- Status{Exited: true, Code: code}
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
	var pinner runtime.Pinner // The address is passed as an integer.
	pinner.Pin(&info)
	defer pinner.Unpin()
	_, err = windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&info)), uint32(unsafe.Sizeof(info)))
	return job, err
}

// adopt assigns the command to the job object and gives it the files. In that order, a command
// that stays suspended because this process is killed keeps no lock.
func (c *Child) adopt(files []*os.File) error {
	h, err := windows.OpenProcess(windows.PROCESS_SET_QUOTA|windows.PROCESS_TERMINATE|windows.PROCESS_DUP_HANDLE, false, uint32(c.pid))
	if err != nil {
		return err
	}
	defer windows.CloseHandle(h)
	if err := windows.AssignProcessToJobObject(c.job, h); err != nil {
		return err
	}
	for _, f := range files {
		const inheritable = true
		err := windows.DuplicateHandle(windows.CurrentProcess(), windows.Handle(f.Fd()), h, new(windows.Handle), 0, inheritable, windows.DUPLICATE_SAME_ACCESS)
		if err != nil {
			return err
		}
	}
	return nil
}

// resumeThreads searches for the command's threads, because os.StartProcess closes the
// handle of the main thread.
func (c *Child) resumeThreads() error {
	snapshot, err := windows.CreateToolhelp32Snapshot(windows.TH32CS_SNAPTHREAD, 0)
	if err != nil {
		return err
	}
	defer windows.CloseHandle(snapshot)
	entry := windows.ThreadEntry32{Size: uint32(unsafe.Sizeof(windows.ThreadEntry32{}))}
	for err = windows.Thread32First(snapshot, &entry); err == nil; err = windows.Thread32Next(snapshot, &entry) {
		if entry.OwnerProcessID != uint32(c.pid) {
			continue
		}
		thread, err := windows.OpenThread(windows.THREAD_SUSPEND_RESUME, false, entry.ThreadID)
		if err != nil {
			return err
		}
		_, err = windows.ResumeThread(thread)
		windows.CloseHandle(thread)
		if err != nil {
			return err
		}
	}
	if errors.Is(err, windows.ERROR_NO_MORE_FILES) {
		return nil
	}
	return err
}

// Forward sends CTRL_BREAK, the only signal that can be sent to a process group.
func (c *Child) Forward(os.Signal) {
	windows.GenerateConsoleCtrlEvent(windows.CTRL_BREAK_EVENT, uint32(c.pid))
}

// Terminate asks the command to exit.
func (c *Child) Terminate(Scope) { c.Forward(os.Interrupt) }

// Kill kills the command and its descendants.
func (c *Child) Kill(Scope) { windows.TerminateJobObject(c.job, 1) }

// Gone reports whether the command and its descendants have exited.
func (c *Child) Gone(Scope) bool {
	gone, _ := c.AllGone()
	return gone
}

// AllGone is like Gone, and also reports whether the system proves it.
func (c *Child) AllGone() (gone, proven bool) {
	var info struct { // JOBOBJECT_BASIC_ACCOUNTING_INFORMATION
		_               [4]int64
		_, _, active, _ uint32
	}
	var pinner runtime.Pinner // The address is passed as an integer.
	pinner.Pin(&info)
	defer pinner.Unpin()
	err := windows.QueryInformationJobObject(c.job, windows.JobObjectBasicAccountingInformation,
		uintptr(unsafe.Pointer(&info)), uint32(unsafe.Sizeof(info)), nil)
	return err != nil || info.active == 0, err == nil && info.active == 0
}

var isProcessInJob = windows.NewLazySystemDLL("kernel32.dll").NewProc("IsProcessInJob")

// IsDescendant reports whether pid is a process that AllGone waits for. Unlike the other methods,
// it is safe for concurrent use.
func (c *Child) IsDescendant(pid int) bool {
	process, err := windows.OpenProcess(windows.PROCESS_QUERY_LIMITED_INFORMATION, false, uint32(pid))
	if err != nil {
		return false
	}
	defer windows.CloseHandle(process)
	var inJob int32
	ok, _, _ := isProcessInJob.Call(uintptr(process), uintptr(c.job), uintptr(unsafe.Pointer(&inJob)))
	return ok != 0 && inJob != 0
}

// Contains returns false, so a nested run supervises its own command.
func (c *Child) Contains(int) bool { return false }

// Windows has no job control or helper processes, so these methods do nothing.

func (c *Child) SetDeadline(time.Time) {}

func (c *Child) Changes() <-chan os.Signal { return nil }

func (c *Child) Reap() {}

func (c *Child) Interrupted() bool { return false }

func (c *Child) WatchTerminal() {}

func (c *Child) ResumeTimer() <-chan time.Time { return nil }

func (c *Child) HandleStop(syscall.Signal) {}

func (c *Child) Resume() {}

func (c *Child) Interrupts() <-chan os.Signal { return nil }

func (c *Child) HandlesInterrupts() bool { return false }

func (c *Child) TerminalPoll() <-chan time.Time { return nil }

// RunAsRelay returns false. The console sends Ctrl-C directly to this process.
func RunAsRelay([]string) bool { return false }

// Close kills the remaining descendants. The job object would otherwise kill them
// only after the lock is released.
func (c *Child) Close(bool) {
	c.Kill(All)
	for start := time.Now(); !c.Gone(All) && time.Since(start) < time.Second; {
		time.Sleep(time.Millisecond)
	}
}

// Leave is the same as Close, because no descendant outlives the job object.
func (c *Child) Leave(restore bool) { c.Close(restore) }

// Wait does nothing, because Windows needs no watchdog.
func (c *Child) Wait() {}

// Exec fails, because Windows cannot replace a process.
func Exec(s Spec) error { return startError(s, errors.ErrUnsupported) }
