//go:build soak

package emulation

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const (
	qemu   = "qemu-aarch64-static"
	binfmt = "/proc/sys/fs/binfmt_misc"
)

// The command starts itself as its watchdog, so the kernel has to know the emulator. A user
// namespace that mounts binfmt_misc gets a list of handlers of its own.
func TestArmUnderQEMU(t *testing.T) {
	programs := isolated(t, "linux/arm64", "mount -t binfmt_misc none "+binfmt, qemu)
	if programs == "" {
		return
	}
	emulator, err := exec.LookPath(qemu)
	servertest.Check(t, err)
	// The bytes at offset 16 of an ELF file mean an executable for arm64. P preserves argv[0].
	servertest.Check(t, os.WriteFile(binfmt+"/register", []byte(`:arm64:M:16:\x02\x00\xb7\x00::`+emulator+":P"), 0))
	temp := t.TempDir()
	s := system{
		temp:     temp,
		programs: programs,
		env:      []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "TMPDIR=" + temp},
		path:     filepath.Clean,
	}
	s.testCommon(t)
}
