package redistest

import (
	_ "embed"
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"time"
)

// Skew steps the server's wall clock forward or backward. Steps accumulate and
// survive Restart. The monotonic clock is not affected. It requires Spec.Clock.
func (s *Server) Skew(step time.Duration) {
	s.tb.Helper()
	if !s.spec.Clock {
		s.tb.Fatal("redistest: Skew requires Spec.Clock")
	}
	if err := s.setClock(s.skew + step); err != nil {
		s.tb.Fatal(err)
	}
}

func (s *Server) clockFile() string { return filepath.Join(s.dir, "clock") }

// setClock writes the offset to the file that the shim has memory-mapped.
func (s *Server) setClock(offset time.Duration) error {
	f, err := os.OpenFile(s.clockFile(), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	s.skew = offset
	_, err = f.WriteAt(binary.NativeEndian.AppendUint64(nil, uint64(offset)), 0)
	return err
}

func canShim() bool {
	_, err := exec.LookPath("gcc")
	return err == nil && runtime.GOOS == "linux"
}

// installClockShim makes the server load the clock shim through LD_PRELOAD.
func (s *Server) installClockShim() error {
	library, err := shim()
	if err != nil {
		return err
	}
	file := filepath.Join(s.dir, "clock.so")
	s.env = []string{"LD_PRELOAD=" + file, "REDISTEST_CLOCK=" + s.clockFile()}
	if s.spec.SlowClock {
		s.env = append(s.env, fmt.Sprint("REDISTEST_SLOW_SINCE=", time.Now().UnixNano()))
	}
	if err := os.WriteFile(file, library, 0o600); err != nil {
		return err
	}
	return s.setClock(0)
}

//go:embed shim/clock.c
var shimSource []byte

// shim compiles the shared library once and keeps it in memory.
var shim = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "redistest")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	source, library := filepath.Join(dir, "clock.c"), filepath.Join(dir, "clock.so")
	if err := os.WriteFile(source, shimSource, 0o600); err != nil {
		return nil, err
	}
	if out, err := exec.Command("gcc", "-O2", "-shared", "-fPIC", "-o", library, source).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("compiling the clock shim: %w\n%s", err, out)
	}
	return os.ReadFile(library)
})
