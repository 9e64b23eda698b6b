//go:build soak

package emulation

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// Debian's package wine64 puts no program on the PATH.
const (
	wineLoader    = "/usr/lib/wine/wine64"
	wineServer    = "/usr/lib/wine/wineserver64"
	windowsLinker = "x86_64-w64-mingw32-ld"
)

// A wine is a Windows machine. Its server has the role of the kernel.
type wine struct {
	system
	driveC    string
	clockFile string // has the offset of the wall clock
	server    *exec.Cmd
}

func startWine(t *testing.T, programs string) *wine {
	home := t.TempDir()
	driveC := home + "/.wine/drive_c"
	w := &wine{
		driveC: driveC, clockFile: home + "/clock",
		programs: programs, suffix: ".exe",
		// A heap at a random address may cover the page of Windows' shared user data.
		// Wine then exits with 1 before it starts the program.
		emulator: []string{"setarch", "--addr-no-randomize", wineLoader},
		env: []string{
			"HOME=" + home, "TMPDIR=" + home, "LC_ALL=C.UTF-8", "WINEDEBUG=-all,err+virtual",
			"WINEDLLOVERRIDES=mscoree,mshtml,winemenubuilder.exe=", // no downloads and no desktop
		},
		path: func(path string) string {
			if rest, ok := strings.CutPrefix(path, driveC); ok {
				return "C:" + strings.ReplaceAll(rest, "/", `\`)
			}
			return "Z:" + strings.ReplaceAll(path, "/", `\`)
		},
	}
	servertest.Check(t, os.Mkdir(home+"/.wine", 0o700))
	servertest.Check(t, os.WriteFile(w.clockFile, []byte("+0"), 0o600))
	t.Cleanup(w.shutDown)
	w.boot(t)
	w.temp = findOne(t, w.driveC+"/users/*/Temp")
	runTool(t, nil, windowsLinker, "--shared", "--entry=0", "-o", w.driveC+"/windows/system32/bcryptprimitives.dll", "testdata/bcryptprimitives.def")
	return w
}

func (w *wine) boot(t *testing.T) {
	server := exec.Command(wineServer, "--foreground", "--persistent")
	server.Env = append(slices.Clip(w.env), "LD_PRELOAD="+findOne(t, "/usr/lib/x86_64-*/faketime/libfaketime.so.1"),
		"FAKETIME_TIMESTAMP_FILE="+w.clockFile, "FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1", "NO_FAKE_STAT=1")
	servertest.Check(t, server.Start())
	w.server = server
	// A program that finds no server would start its own. The server works in its socket's directory.
	testutil.Eventually(t, "Wine's server to listen", func() bool {
		_, err := os.Stat(fmt.Sprintf("/proc/%d/cwd/socket", server.Process.Pid))
		return err == nil
	})
	w.startProgram(t, "cmd", "/c", "exit").expect(0, "")
}

// shutDown kills the machine's processes and ends its server.
func (w *wine) shutDown() {
	if w.server != nil {
		_ = w.server.Process.Signal(os.Interrupt)
		_ = w.server.Wait()
	}
}

// setClock sets the wall clock to the true time plus some hours.
func (w *wine) setClock(t *testing.T, hours int) {
	t.Helper()
	servertest.Check(t, os.WriteFile(w.clockFile+".new", fmt.Appendf(nil, "%+dh", hours), 0o600))
	servertest.Check(t, os.Rename(w.clockFile+".new", w.clockFile))
	testutil.Eventually(t, "programs to see the new time", func() bool {
		now, err := strconv.ParseInt(w.startProgram(t, w.program("job"), "now").expect(0, `\d+`), 10, 64)
		return err == nil && time.Until(time.Unix(now, 0)).Round(time.Hour).Hours() == float64(hours)
	})
}
