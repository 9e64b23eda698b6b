package wait

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

func TestOnlyAnUnlimitedWaitOutlastsALongBusyDatabase(t *testing.T) {
	run := (*Waiter).RegisterWait
	elect := func(w *Waiter, c *cobra.Command) { w.RegisterLimit(c, "") }
	for name, c := range map[string]struct {
		register func(*Waiter, *cobra.Command)
		flags    []string
		cause    error
		opens    bool
	}{
		"run":             {run, nil, sqlitestore.ErrBusy, true},
		"elect":           {elect, nil, sqlitestore.ErrBusy, true},
		"--no-wait":       {run, []string{"--no-wait"}, sqlitestore.ErrBusy, false},
		"--wait":          {run, []string{"--wait=2m"}, sqlitestore.ErrBusy, false},
		"latch down":      {func(*Waiter, *cobra.Command) {}, nil, sqlitestore.ErrBusy, false},
		"a full server":   {run, nil, lockerr.ErrNoConnection, false},
		"a silent server": {run, nil, errStarved, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, command, reported := new(Waiter), new(cobra.Command), false
			c.register(w, command)
			if err := command.ParseFlags(c.flags); err != nil {
				t.Fatal(err)
			}
			w.current = func() string { return "job" }
			w.options.Observer = func(context.Context, holdfast.Event) { reported = true }
			err := w.Retry(t.Context(), func(time.Duration) error {
				time.Sleep(10 * time.Second)
				if time.Since(w.Start) > 5*time.Minute {
					return nil
				}
				return lockerr.Matching(driver.ErrUnavailable, c.cause)
			})
			if opened := err == nil; opened != c.opens || time.Since(w.Start) < BusyTimeout {
				t.Errorf("%s: got %v after %v", name, err, time.Since(w.Start))
			}
			if c.opens && !reported {
				t.Errorf("%s: the long wait was not reported", name)
			}
		})
	}
}

func TestNoWaitRetriesLongerWhileOtherWritersTakeTurns(t *testing.T) {
	const attempt = 10 * time.Second
	busy := lockerr.Matching(driver.ErrUnavailable, sqlitestore.ErrBusy)
	for name, c := range map[string]struct{ turns, want time.Duration }{
		"a stuck writer":           {0, BusyTimeout},
		"a burst that gets stuck":  {3 * time.Minute, 3*time.Minute + BusyTimeout},
		"writers that never pause": {time.Hour, burstTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := &Waiter{NoWait: true, current: func() string { return "job" }}
			w.options.Observer = func(context.Context, holdfast.Event) {}
			err := w.Retry(t.Context(), func(time.Duration) error {
				time.Sleep(attempt)
				if time.Since(w.Start) < c.turns {
					return lockerr.Matching(busy, lockerr.ErrOutpaced)
				}
				return busy
			})
			if took := time.Since(w.Start); err == nil || (took-c.want).Abs() > 2*attempt {
				t.Errorf("%s: got %v after %v, want an error after about %v", name, err, took, c.want)
			}
		})
	}
}
