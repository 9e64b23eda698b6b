package runcmd

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
)

func TestRunWaitsToReleaseOnABusyDatabase(t *testing.T) {
	for busy, wantWarning := range map[time.Duration]bool{15 * time.Second: false, time.Hour: true} {
		synctest.Test(t, func(t *testing.T) {
			out, stderr := clitest.NewPrinter()
			r := &runner{Locker: locker.New(out), argv: []string{"true"}}
			r.Store, r.Name, r.NoWait = clitest.Open(t, clitest.NewBusyStore(0, busy)), "k", true
			r.Prepare()
			g, err := r.Acquire(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			_ = r.finish(g.Leases, 0, false)
			if warned := strings.Contains(stderr.String(), "may stay held"); warned != wantWarning {
				t.Errorf("busy for %v: stderr = %q", busy, stderr)
			}
		})
	}
}
