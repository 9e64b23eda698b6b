package contestants

import (
	"bytes"
	"errors"
	"os"
	"runtime"
	"runtime/pprof"
)

// startProfiles returns a function that writes path.cpu and path.allocs, unless path is "".
func startProfiles(path string) (finish func() error, err error) {
	if path == "" {
		return func() error { return nil }, nil
	}
	runtime.MemProfileRate = 32 << 10 // the default gives too few samples in a short trial
	var cpu bytes.Buffer
	return func() error {
		pprof.StopCPUProfile()
		runtime.GC()
		return errors.Join(os.WriteFile(path+".cpu", cpu.Bytes(), 0o644), writeProfile(path, "allocs"))
	}, pprof.StartCPUProfile(&cpu)
}

func writeProfile(path, kind string) error {
	if path == "" {
		return nil
	}
	var b bytes.Buffer
	if err := pprof.Lookup(kind).WriteTo(&b, 0); err != nil {
		return err
	}
	return os.WriteFile(path+"."+kind, b.Bytes(), 0o644)
}
