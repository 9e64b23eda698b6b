package gocronlock_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/go-co-op/gocron/v2"

	"github.com/holdfast-go/holdfast/scheduler/gocronlock"
)

func TestLockerWarnsOnceOfTicksThatItMayMisname(t *testing.T) {
	for _, c := range []struct {
		limit                uint
		takes, step, atLeast time.Duration
		want                 string
	}{
		{limit: 2, takes: 1500 * time.Millisecond},
		{limit: 1, takes: 10 * time.Millisecond},
		{limit: 1, takes: 1500 * time.Millisecond, atLeast: 50 * time.Second},
		{limit: 1, takes: 1500 * time.Millisecond, want: "500ms after a full second"},
		{limit: 1, takes: 2 * time.Second, want: "as another run ended"},
		{limit: 2, step: 2 * time.Second, want: "stepped by 2s"},
		{limit: 2, step: -200 * time.Millisecond, want: "stepped by -200ms"},
	} {
		withFleet(t, func(f *fleet) {
			var log strings.Builder
			l := gocronlock.NewLocker(f.lab.Client(nil).Client, &gocronlock.LockerOptions{AtLeast: c.atLeast, Logger: slog.New(slog.NewTextHandler(&log, nil))})
			clock := new(steppedClock)
			gocronlock.SetClock(l, clock.Now)
			s := f.newScheduler(gocron.WithDistributedLocker(l), gocron.WithLimitConcurrentJobs(c.limit, gocron.LimitModeWait))
			for _, name := range []string{"a", "b"} {
				_, err := s.NewJob(everyMinute(), l.Task(name, f.work(0, c.takes)), gocron.WithName(name))
				f.check(err)
			}
			s.Start()
			clock.ahead.Store(int64(c.step))
			f.runUntil(200 * time.Second)
			if got := log.String(); strings.Count(got, "level=WARN") != min(len(c.want), 1) || !strings.Contains(got, c.want) || len(f.runs.all()) != 6 {
				f.Errorf("%+v: got %d runs and the log %q", c, len(f.runs.all()), got)
			}
		})
	}
}
