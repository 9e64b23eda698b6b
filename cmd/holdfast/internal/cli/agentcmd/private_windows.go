package agentcmd

import "golang.org/x/sys/windows"

// watchProcess returns a function that is false only once the process has provably exited.
func watchProcess(pid int) (runs func() bool) {
	h, err := windows.OpenProcess(windows.SYNCHRONIZE, false, uint32(pid))
	return func() bool {
		if err != nil {
			return true
		}
		event, _ := windows.WaitForSingleObject(h, 0)
		return event != windows.WAIT_OBJECT_0
	}
}
