package reports

import (
	"errors"
	"os"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/workloads"
)

// syncTime returns the median time of a small synced write in dir, which limits the
// speed of durable commits.
func syncTime(dir string) (time.Duration, error) {
	f, err := os.CreateTemp(dir, "holdfast-bench.")
	if err != nil {
		return 0, err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	block, samples := make([]byte, 4096), make([]time.Duration, 101)
	for i := range samples {
		began := time.Now()
		_, err := f.WriteAt(block, 0)
		if err := errors.Join(err, f.Sync()); err != nil {
			return 0, err
		}
		samples[i] = time.Since(began)
	}
	return workloads.Quantile(samples, 0.5), nil
}
