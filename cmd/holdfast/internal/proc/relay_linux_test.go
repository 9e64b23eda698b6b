package proc

import (
	"os"
	"os/signal"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestMain lets the test binary act as the relay's helper process.
func TestMain(m *testing.M) {
	if !RunAsRelay(os.Args) {
		m.Run()
	}
}

// The helper reports SIGINT to its parent and exits when its input closes.
func TestRelayReportsInterrupts(t *testing.T) {
	var r interruptRelay // Group 0 gives the helper its own process group.
	r.ensureRunning()
	if r.pid == 0 {
		t.Fatal("the helper did not start")
	}
	defer signal.Stop(r.interrupts)
	defer r.stop()
	testutil.Eventually(t, "the helper handles signals", func() bool { return ignoresSignal(r.pid, syscall.SIGQUIT) })
	for range 2 {
		if err := syscall.Kill(r.pid, syscall.SIGINT); err != nil {
			t.Fatal(err)
		}
		testutil.Receive(t, "the report of SIGINT", r.interrupts)
	}
	r.input.Close()
	var status syscall.WaitStatus
	testutil.Eventually(t, "the helper exits", func() bool {
		pid, err := syscall.Wait4(r.pid, &status, syscall.WNOHANG, nil)
		if err != nil {
			t.Fatal(err)
		}
		return pid == r.pid
	})
	if r.handleExit(r.pid, status); r.pid != 0 {
		t.Error("a helper that exited was restarted")
	}
}
