package wait

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

func TestOnlyAnEarlyWaitForOtherWritersIsNotReported(t *testing.T) {
	busy := holdfast.Event{Kind: holdfast.AcquireFailed, Err: sqlitestore.ErrBusy}
	for name, c := range map[string]struct {
		event       holdfast.Event
		after, wait time.Duration
		json, want  bool
	}{
		"early":   {event: busy, after: BusyTimeout - time.Second},
		"late":    {event: busy, after: BusyTimeout, want: true},
		"--wait":  {event: busy, wait: time.Hour, want: true},
		"--json":  {event: busy, json: true, want: true},
		"outage":  {event: holdfast.Event{Kind: holdfast.AcquireFailed, Err: holdfast.ErrUnavailable}, want: true},
		"renewal": {event: holdfast.Event{Kind: holdfast.RenewalFailed, Err: sqlitestore.ErrBusy}, want: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := Waiter{Wait: c.wait, Out: &output.Printer{JSON: c.json}}
			reported := false
			observe := w.QuietWhileBusy(func(context.Context, holdfast.Event) { reported = true })
			time.Sleep(c.after)
			observe(t.Context(), c.event)
			if reported != c.want {
				t.Errorf("%s: reported = %v, want %v", name, reported, c.want)
			}
		})
	}
}
