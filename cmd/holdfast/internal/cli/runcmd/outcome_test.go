package runcmd

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A startedRun is "holdfast run --quiet --every 1h k -- job" just before the job starts.
type startedRun struct {
	*runner
	grant  locker.Grant
	store  *drivertest.Faulty
	stderr *strings.Builder
}

func startRun(t *testing.T) startedRun {
	out, stderr := clitest.NewPrinter()
	out.Quiet = true
	s := drivertest.NewFaulty(memstore.NewServer().Store())
	r := &runner{Locker: locker.New(out), argv: []string{"job"}, sigs: make(chan os.Signal, 1)}
	r.Store, r.Name, r.Flags.Every = clitest.Open(t, s), "k", time.Hour
	r.Prepare()
	g, err := r.Acquire(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return startedRun{r, g, s, stderr}
}

func TestRecordingAnOutcomeDuringAnOutage(t *testing.T) {
	for name, c := range map[string]struct {
		outage  time.Duration
		signal  bool
		within  time.Duration
		warning string
	}{
		"short":             {outage: 10 * time.Second, within: 15 * time.Second},
		"beyond the lease":  {outage: 45 * time.Second, within: 47 * time.Second},
		"beyond two TTLs":   {outage: time.Hour, within: time.Minute, warning: "job ended (exit code 0), but that may not be on record"},
		"ended by a signal": {outage: time.Hour, signal: true, within: 3 * time.Second, warning: "ended the wait for the store"},
		"early signal":      {outage: time.Second, signal: true, within: 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, start := startRun(t), time.Now()
				r.store.Partition(driver.ErrUnavailable)
				defer time.AfterFunc(c.outage, r.store.Heal).Stop()
				if c.signal {
					r.sigs <- syscall.SIGTERM
				}
				expired := r.recordOutcome(holdfast.RunSucceeded, "exit code 0")
				took, text := time.Since(start), r.stderr.String()
				if took > c.within || (text == "") != (c.warning == "") || !strings.Contains(text, c.warning) {
					t.Errorf("took %v and printed %q, want at most %v and %q", took, text, c.within, c.warning)
				}
				if err := r.finish(r.grant.Leases, 0, expired); exit.Code(err) != 0 {
					t.Errorf("the job ran under its lock, but the result is %v", err)
				}
			})
		})
	}
}

func TestCommandThatDidNotStartLeavesNoRun(t *testing.T) {
	for name, abandon := range map[string]func(*testing.T, startedRun){
		"signal": func(_ *testing.T, r startedRun) { r.releaseUnused(r.grant.Leases) },
		"lost lease": func(t *testing.T, r startedRun) {
			r.store.Partition(driver.ErrUnavailable)
			<-r.Run.Context().Done()
			r.store.Heal()
			if err := r.runCommand(r.grant); exit.Code(err) != exit.Lost {
				t.Errorf("runCommand = %v, want a loss", err)
			}
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := startRun(t)
			abandon(t, r)
			if got, err := admin.Of(r.Store.Client).Record(t.Context(), "k"); !errors.Is(err, holdfast.ErrNotHeld) {
				t.Errorf("%s: Record = %+v, %v; want none", name, got, err)
			}
		})
	}
}

func TestFailedUndoIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startRun(t)
		r.store.Partition(driver.ErrUnavailable)
		r.releaseUnused(r.grant.Leases)
		if text := r.stderr.String(); !strings.Contains(text, "may still count as a run") || !strings.HasSuffix(text, "holdfast unlock --reset k\n") {
			t.Errorf("stderr = %q", text)
		}
	})
}
