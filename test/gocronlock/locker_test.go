package gocronlock_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/go-co-op/gocron/v2"
	"github.com/google/uuid"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/scheduler/gocronlock"
)

func (f *fleet) locker(o gocronlock.LockerOptions) (*gocronlock.Locker, *holdfasttest.Client) {
	c := f.lab.Client(nil)
	o.Logger = f.logger()
	return gocronlock.NewLocker(c.Client, &o), c
}

// machine starts a scheduler that runs fn every minute.
func (f *fleet) machine(o gocronlock.LockerOptions, fn func(context.Context, *holdfast.Lease) error) (gocron.Scheduler, *holdfasttest.Client) {
	l, c := f.locker(o)
	return f.schedule(gocron.WithDistributedLocker(l), everyMinute(), l.Task("report", fn)), c
}

func TestLockerRunsEachTickOnce(t *testing.T) {
	for _, c := range []struct{ interval, skew time.Duration }{
		{time.Minute, 0},
		{time.Minute, 29 * time.Second},
		{time.Hour, 3 * time.Second},
		{time.Second, 300 * time.Millisecond},
		{time.Second, 2500 * time.Millisecond},
		{200 * time.Millisecond, 130 * time.Millisecond},
	} {
		t.Run(c.interval.String()+" "+c.skew.String(), func(t *testing.T) {
			withFleet(t, func(f *fleet) {
				const ticks = 70 // the names of the claims repeat
				first := time.Minute
				for i, lag := range []time.Duration{0, c.skew / 2, c.skew} {
					l, _ := f.locker(gocronlock.LockerOptions{})
					setSkew(l, -lag)
					f.schedule(gocron.WithDistributedLocker(l), gocron.DurationJob(c.interval), l.Task("report", f.work(i, 0)),
						gocron.WithStartAt(gocron.WithStartDateTime(f.start.Add(first+lag))))
				}
				f.runUntil(first + ticks*c.interval - 1)
				runs := f.runs.all()
				if len(runs) != ticks {
					f.Fatalf("%d runs, want %d", len(runs), ticks)
				}
				for i, r := range runs {
					if r.at != first+time.Duration(i)*c.interval || i > 0 && r.token <= runs[i-1].token {
						f.Fatalf("run %d has the wrong time or token: %v", i, runs)
					}
				}
				f.wantErrors("log", &f.logged)
			})
		})
	}
}

func TestLockerAtLeastSpacesUnalignedTicks(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for i := range 3 {
			l, _ := f.locker(gocronlock.LockerOptions{AtLeast: 55 * time.Second})
			f.schedule(gocron.WithLocation(time.UTC), gocron.DurationJob(time.Minute), l.Task("report", f.work(i, 0)),
				gocron.WithDistributedJobLocker(l))
			time.Sleep(17 * time.Second)
		}
		f.runUntil(230 * time.Second)
		f.wantStarts(60, 120, 180)
	})
}

func TestLockerLongJobDoesNotOverlap(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for i := range 3 {
			f.machine(gocronlock.LockerOptions{}, f.work(i, 150*time.Second))
		}
		f.runUntil(250 * time.Second)
		f.wantStarts(60, 240)
		for _, err := range f.lockErrors.all() {
			if !errors.Is(err, holdfast.ErrHeld) {
				f.Errorf("a skip gave %v", err)
			}
		}
		if n := len(f.lockErrors.all()); n != 10 {
			f.Errorf("%d skips, want 10", n)
		}
		f.wantErrors("log", &f.logged)
	})
}

func TestLockerFailover(t *testing.T) {
	withFleet(t, func(f *fleet) {
		s, c := f.machine(gocronlock.LockerOptions{}, f.work(0, time.Hour))
		f.runUntil(65 * time.Second)
		f.machine(gocronlock.LockerOptions{}, f.work(1, 0))
		c.Partition()
		f.runUntil(100 * time.Second)
		f.wantErrors("job", &f.jobErrors, holdfast.ErrLost)
		f.wantErrors("log", &f.logged, holdfast.ErrLost)
		f.runUntil(121 * time.Second)
		f.check(s.Shutdown())
		if runs := f.wantStarts(60, 120); runs[1].machine != 1 || runs[1].token <= runs[0].token {
			f.Errorf("runs: %v", runs)
		}
		f.wantErrors("log after a shutdown during Lock", &f.logged, holdfast.ErrLost)
	})
}

// A run that ignores the end of its lease must neither overlap here nor stop the other machines.
func TestLockerHungJob(t *testing.T) {
	withFleet(t, func(f *fleet) {
		o := gocronlock.LockerOptions{MaxHold: 10 * time.Second}
		f.machine(o, func(_ context.Context, lease *holdfast.Lease) error {
			return f.work(0, 130*time.Second)(f.Context(), lease)
		})
		f.runUntil(130 * time.Second)
		f.machine(o, f.work(1, 0))
		f.runUntil(200 * time.Second)
		if runs := f.wantStarts(60, 180); runs[1].machine != 1 {
			f.Errorf("runs: %v", runs)
		}
		f.wantErrors("job", &f.jobErrors, holdfast.ErrMaxHold)
	})
}

func TestLockerOutage(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for i := range 2 {
			f.machine(gocronlock.LockerOptions{}, f.work(i, 0))
		}
		f.lab.Freeze()
		f.runUntil(90 * time.Second)
		f.wantErrors("listener", &f.lockErrors, holdfast.ErrUnavailable, holdfast.ErrUnavailable)
		f.wantErrors("log", &f.logged, holdfast.ErrUnavailable, holdfast.ErrUnavailable)
		f.lab.Thaw()
		f.runUntil(130 * time.Second)
		f.wantStarts(120)
	})
}

func TestLockerReleasesAfterPanic(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.machine(gocronlock.LockerOptions{}, func(context.Context, *holdfast.Lease) error { panic("bug") })
		f.runUntil(60 * time.Second)
		f.wantErrors("job", &f.jobErrors, gocron.ErrPanicRecovered)
		_, err := f.lab.Client(nil).Mutex("report", nil).TryLock(f.Context())
		f.check(err)
	})
}

func TestLockerReleasesAtShutdown(t *testing.T) {
	withFleet(t, func(f *fleet) {
		s, _ := f.machine(gocronlock.LockerOptions{Prefix: "billing:"}, f.work(0, time.Hour))
		f.runUntil(70 * time.Second)
		lock := f.lab.Client(nil).Mutex("billing:report", nil)
		if _, err := lock.TryLock(f.Context()); !errors.Is(err, holdfast.ErrHeld) {
			f.Fatalf("TryLock during the run: %v", err)
		}
		f.check(s.Shutdown())
		f.wantErrors("job", &f.jobErrors, context.Canceled)
		_, err := lock.TryLock(f.Context())
		f.check(err)
	})
}

func TestLockerSharedBySchedulers(t *testing.T) {
	withFleet(t, func(f *fleet) {
		l, _ := f.locker(gocronlock.LockerOptions{})
		for i := range 3 {
			// A timer may fire a little early or late.
			at := f.start.Add(time.Minute + time.Duration(i-1)*10*time.Millisecond)
			f.schedule(gocron.WithDistributedLocker(l), gocron.OneTimeJob(gocron.OneTimeJobStartDateTime(at)),
				l.Task("report", f.work(i, 0)))
		}
		f.runUntil(70 * time.Second)
		f.wantStarts(59)
	})
}

func TestLockerReportsMistakes(t *testing.T) {
	withFleet(t, func(f *fleet) {
		l, _ := f.locker(gocronlock.LockerOptions{})
		f.schedule(gocron.WithDistributedLocker(l), everyMinute(), l.Task("another name", f.work(0, 0)))
		f.machine(gocronlock.LockerOptions{TTL: -1}, f.work(1, 0))
		f.runUntil(70 * time.Second)
		f.wantStarts()
		f.wantErrors("log", &f.logged, holdfast.ErrInvalid, holdfast.ErrInvalid)
	})
}

func TestTaskDoesNotStartWithAnEndedLease(t *testing.T) {
	withFleet(t, func(f *fleet) {
		l, _ := f.locker(gocronlock.LockerOptions{MaxHold: time.Second})
		stall := gocron.BeforeJobRuns(func(uuid.UUID, string) { time.Sleep(2 * time.Second) })
		f.schedule(gocron.WithDistributedLocker(l), everyMinute(), l.Task("report", f.work(0, 0)), gocron.WithEventListeners(stall))
		f.runUntil(70 * time.Second)
		f.wantStarts()
		f.wantErrors("log", &f.logged, holdfast.ErrMaxHold)
	})
}
