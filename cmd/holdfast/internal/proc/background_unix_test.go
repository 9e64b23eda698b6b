//go:build unix

package proc

import (
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestPsNamesTheMembersOfAGroup(t *testing.T) {
	if _, err := os.Stat("/bin/ps"); err != nil {
		t.Skip(err)
	}
	sleep := exec.CommandContext(t.Context(), "sleep", "3600")
	sleep.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := sleep.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = sleep.Wait() })
	want := []Process{{PID: sleep.Process.Pid, Name: "sleep"}}
	testutil.Eventually(t, "ps lists the sleep alone", func() bool { return slices.Equal(listGroup(sleep.Process.Pid), want) })
}
