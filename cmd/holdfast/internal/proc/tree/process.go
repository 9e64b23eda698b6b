package tree

// A Process is one of a command's processes. A field is zero if the system does not reveal it.
type Process struct {
	PID  int
	Name string // of its program
}

// OnlySleeps reports whether the process can start no work. A script that kills its own timer or
// heartbeat leaves such a sleep behind, which may last for hours.
func (p Process) OnlySleeps() bool { return p.Name == "sleep" || p.Name == "sleep.exe" }
