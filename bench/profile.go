package main

import (
	"bytes"
	"context"
	"errors"
	"os"
	"runtime"
	"runtime/pprof"
)

// measure runs the workload, and profiles it if t.Profile is set.
func (t *trial) measure(ctx context.Context, w workload) (values, error) {
	if t.Profile == "" {
		return w.measure(ctx, t)
	}
	runtime.MemProfileRate = 32 << 10 // the default gives too few samples in a short trial
	var cpu bytes.Buffer
	if err := pprof.StartCPUProfile(&cpu); err != nil {
		return nil, err
	}
	v, err := w.measure(ctx, t)
	pprof.StopCPUProfile()
	return v, errors.Join(err, os.WriteFile(t.Profile+".cpu", cpu.Bytes(), 0o644), t.profileMemory("allocs"))
}

// profileMemory writes the profile "heap" or "allocs" if t.Profile is set.
func (t *trial) profileMemory(kind string) error {
	if t.Profile == "" {
		return nil
	}
	runtime.GC()
	var b bytes.Buffer
	if err := pprof.Lookup(kind).WriteTo(&b, 0); err != nil {
		return err
	}
	return os.WriteFile(t.Profile+"."+kind, b.Bytes(), 0o644)
}
