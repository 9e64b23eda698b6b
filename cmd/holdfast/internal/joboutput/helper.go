package joboutput

import (
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
)

// helperName is argv[0] of a process that passes on the output of work that a job has left behind.
// Its arguments are a Label, and it has the pipes after its standard streams.
const helperName = "lock-output"

func startHelper(label Label, streams [2]*stream) error {
	p, err := os.StartProcess(proc.Executable(), []string{helperName, label.Format, label.Name, label.Tick.Format(time.RFC3339)}, &os.ProcAttr{
		Dir: "/", Files: []*os.File{nil, streams[0].log, streams[1].log, streams[0].r, streams[1].r},
	})
	if err != nil {
		return err
	}
	return p.Release()
}

// init runs the helper, which exits when no process has the pipes open.
func init() {
	if len(os.Args) != 4 || os.Args[0] != helperName {
		return
	}
	signal.Ignore(syscall.SIGPIPE, syscall.SIGHUP)
	label := Label{Format: os.Args[1], Name: os.Args[2]}
	label.Tick, _ = time.Parse(time.RFC3339, os.Args[3])
	var copies sync.WaitGroup
	for i, log := range []*os.File{os.Stdout, os.Stderr} {
		copies.Go(func() {
			lines := label.writer(streamNames[i], log)
			io.Copy(lines, os.NewFile(uintptr(3+i), "pipe"))
			lines.endLine()
		})
	}
	copies.Wait()
	os.Exit(0)
}
