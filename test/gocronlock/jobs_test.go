package gocronlock_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/go-co-op/gocron/v2"
	"github.com/google/uuid"
	"github.com/jonboulle/clockwork"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/scheduler/gocronlock"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
)

// A host is a running scheduler with its own client.
type host struct {
	*fleet
	scheduler gocron.Scheduler
	client    *holdfasttest.Client
	options   gocronlock.JobOptions
}

func (f *fleet) host(o gocronlock.JobOptions, options ...gocron.SchedulerOption) *host {
	s := f.newScheduler(options...)
	s.Start()
	o.Logger = f.logger()
	return &host{f, s, f.lab.Client(nil), o}
}

func (h *host) add(name, spec string, fn func(context.Context, *holdfast.Run) error, options ...gocron.JobOption) gocron.Job {
	j, err := gocronlock.NewJobs(h.scheduler, h.client.Client).Add(name, spec, &h.options, fn, options...)
	h.check(err)
	return j
}

// takes is like work, for a job of Jobs.
func (f *fleet) takes(d time.Duration) func(context.Context, *holdfast.Run) error {
	return func(ctx context.Context, r *holdfast.Run) error { return f.work(0, d)(ctx, r.Lease) }
}

func (f *fleet) wantOutcomes(want ...holdfast.Outcome) {
	f.Helper()
	r, _ := admin.Of(f.lab.Client(nil).Client).Record(f.Context(), "report")
	var got []holdfast.Outcome
	for _, run := range slices.Backward(r.Runs()) {
		got = append(got, run.Outcome)
	}
	if !slices.Equal(got, want) {
		f.Errorf("the recorded outcomes are %q, want %q", got, want)
	}
}

func TestConcurrencyLimitRepeatsNoTick(t *testing.T) {
	withFleet(t, func(f *fleet) {
		var ran list[string]
		for range 3 {
			h := f.host(gocronlock.JobOptions{}, gocron.WithLimitConcurrentJobs(1, gocron.LimitModeWait))
			for _, name := range []string{"a", "b", "c"} {
				h.add(name, "*/10 * * * * *", func(_ context.Context, r *holdfast.Run) error {
					ran.add(fmt.Sprint(name, r.Tick().Second()))
					time.Sleep(1500 * time.Millisecond)
					return nil
				})
			}
		}
		f.runUntil(39 * time.Second)
		if got, want := strings.Join(slices.Sorted(slices.Values(ran.all())), " "), "a10 a20 a30 b10 b20 b30 c10 c20 c30"; got != want {
			f.Errorf("got the runs %s, want %s", got, want)
		}
		f.wantErrors("listener", &f.lockErrors, slices.Repeat([]error{holdfast.ErrNotDue}, 18)...)
		f.wantErrors("log", &f.logged)
	})
}

// A steppedClock has a wall clock that can be set without affecting its timers.
type steppedClock struct {
	clockwork.Clock
	ahead atomic.Int64
}

func (c *steppedClock) Now() time.Time { return time.Now().Add(time.Duration(c.ahead.Load())) }

func TestClockCorrectionRepeatsNoTick(t *testing.T) {
	for _, ahead := range []time.Duration{0, -500 * time.Millisecond, 200 * time.Millisecond, -2 * time.Second, 50 * time.Second, -time.Hour} {
		for _, alone := range []bool{false, true} {
			withFleet(t, func(f *fleet) {
				clock := &steppedClock{Clock: clockwork.NewRealClock()}
				clock.ahead.Store(int64(ahead))
				f.host(gocronlock.JobOptions{Clock: clock}, gocron.WithClock(clock)).add("report", "0 3 * * *", f.takes(0))
				if !alone {
					f.host(gocronlock.JobOptions{}).add("report", "0 3 * * *", f.takes(0))
				}
				f.runUntil(time.Second)
				clock.ahead.Store(0)
				if f.runUntil(5 * time.Hour); len(f.runs.all()) != 1 {
					f.Errorf("with a clock that was %v ahead, the runs are %v, want one", ahead, f.runs.all())
				}
			})
		}
	}
}

func TestTicksFollowDaylightSavingTimeOfTheSchedulersZone(t *testing.T) {
	for _, c := range []struct{ from, spec, want string }{
		{"2000-03-25T23:45:00Z", "30 2 * * *", "03:00+02"},
		{"2000-10-28T23:45:00Z", "30 2 * * *", "02:30+02"},
		{"2000-10-28T23:45:00Z", "@hourly", "02:00+02 02:00+01 03:00+01"},
	} {
		withFleet(t, func(f *fleet) {
			berlin, err := time.LoadLocation("Europe/Berlin")
			f.check(err)
			f.start, err = time.Parse(time.RFC3339, c.from)
			f.check(err)
			f.runUntil(0)
			var ticks list[string]
			f.host(gocronlock.JobOptions{}, gocron.WithLocation(berlin)).add("report", c.spec, func(_ context.Context, r *holdfast.Run) error {
				ticks.add(r.Tick().Format("15:04Z07"))
				return nil
			})
			if f.runUntil(3 * time.Hour); strings.Join(ticks.all(), " ") != c.want {
				f.Errorf("%+v: got %q", c, ticks.all())
			}
		})
	}
}

func TestStandBysFinishAFailedTick(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for range 5 {
			h := f.host(gocronlock.JobOptions{Attempts: 4})
			h.add("report", "@hourly", func(ctx context.Context, r *holdfast.Run) error {
				switch r.Attempt() {
				case 1:
					return errors.New("the disk is full")
				case 2:
					panic("a bug")
				case 3:
					h.client.Partition()
					<-ctx.Done()
				}
				return nil
			})
		}
		f.runUntil(62 * time.Minute)
		f.wantOutcomes(holdfast.RunFailed, holdfast.RunFailed, holdfast.RunInterrupted, holdfast.RunSucceeded)
		f.wantErrors("listener", &f.lockErrors, holdfast.ErrNotDue)
	})
}

// gocron plans no further tick while a call of its locker waits.
func TestWaitingCostsNoLaterTick(t *testing.T) {
	withFleet(t, func(f *fleet) {
		earlier, err := f.lab.Client(nil).Mutex("report", nil).Lock(f.Context())
		f.check(err)
		f.host(gocronlock.JobOptions{}).add("report", "* * * * *", f.takes(0))
		f.runUntil(150 * time.Second)
		f.check(earlier.Unlock())
		f.runUntil(181 * time.Second)
		f.wantStarts(150, 180)
		f.wantErrors("log", &f.logged, holdfast.ErrHeld)
	})
}

func TestWaitFreesTheSchedulerForOtherJobs(t *testing.T) {
	withFleet(t, func(f *fleet) {
		earlier, err := f.lab.Client(nil).Mutex("slow", nil).Lock(f.Context())
		f.check(err)
		defer earlier.Unlock()
		h := f.host(gocronlock.JobOptions{Wait: 5 * time.Second}, gocron.WithLimitConcurrentJobs(1, gocron.LimitModeWait))
		h.add("slow", "10 * * * * *", f.takes(0))
		h.add("report", "11 * * * * *", f.takes(0))
		f.runUntil(time.Minute)
		f.wantStarts(15)
	})
}

func TestRunNowCatchesUpOnlyOnce(t *testing.T) {
	withFleet(t, func(f *fleet) {
		j := f.host(gocronlock.JobOptions{}).add("report", "@hourly", f.takes(0))
		for _, at := range []time.Duration{10 * time.Second, 20 * time.Second} {
			f.runUntil(at)
			f.check(j.RunNow())
		}
		f.runUntil(time.Hour)
		f.wantStarts(10, 3600)
	})
}

func TestVetoOfAListenerLeavesTheTickDue(t *testing.T) {
	withFleet(t, func(f *fleet) {
		veto := gocron.BeforeJobRunsSkipIfBeforeFuncErrors(func(uuid.UUID, string) error { return errors.New("not here") })
		f.host(gocronlock.JobOptions{}).add("report", "* * * * *", f.takes(0), gocron.WithEventListeners(veto))
		f.runUntil(70 * time.Second)
		f.check(f.host(gocronlock.JobOptions{}).add("report", "* * * * *", f.takes(0)).RunNow())
		f.runUntil(80 * time.Second)
		f.wantOutcomes(holdfast.RunSucceeded)
	})
}

type alwaysLeader struct{}

func (alwaysLeader) IsLeader(context.Context) error { return nil }

func TestTwoLeadersRepeatNoTick(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for range 2 {
			f.host(gocronlock.JobOptions{}, gocron.WithDistributedElector(alwaysLeader{})).add("report", "* * * * *", f.takes(0))
		}
		f.runUntil(130 * time.Second)
		f.wantStarts(60, 120)
		f.wantErrors("listener", &f.jobErrors)
	})
}

func TestShutdownEndsARunAndAStandBy(t *testing.T) {
	withFleet(t, func(f *fleet) {
		running, standing := f.host(gocronlock.JobOptions{}), f.host(gocronlock.JobOptions{Attempts: 2})
		running.add("report", "* * * * *", f.takes(time.Hour))
		f.runUntil(70 * time.Second)
		f.check(standing.add("report", "* * * * *", f.takes(0)).RunNow())
		f.runUntil(80 * time.Second)
		f.check(standing.scheduler.Shutdown())
		f.wantErrors("log", &f.logged)
		f.check(running.scheduler.Shutdown())
		f.wantOutcomes(holdfast.RunFailed)
	})
}

func TestAddRejectsAJobThatCouldNeverRun(t *testing.T) {
	withFleet(t, func(f *fleet) {
		s, locks, fn := f.newScheduler(), f.lab.Client(nil).Client, f.takes(0)
		redlock, err := quorum.New([]driver.Store{memstore.NewServer().Store(), memstore.NewServer().Store(), memstore.NewServer().Store()}, nil)
		f.check(err)
		defer redlock.Close(f.Context())
		jobs := gocronlock.NewJobs(s, locks)
		errorOf := func(_ gocron.Job, err error) error { return err }
		for want, err := range map[string]error{
			"no fixed times":    errorOf(jobs.Add("report", "@every 1h", nil, fn)),
			"never fires":       errorOf(jobs.Add("report", "0 0 30 2 *", nil, fn)),
			"name":              errorOf(jobs.Add("", "@daily", nil, fn)),
			"no function":       errorOf(jobs.Add("report", "@daily", nil, nil)),
			"Attempts":          errorOf(jobs.Add("report", "@daily", &gocronlock.JobOptions{Attempts: -1}, fn)),
			"TTL":               errorOf(jobs.Add("report", "@daily", &gocronlock.JobOptions{TTL: 30}, fn)),
			"no scheduled jobs": errorOf(gocronlock.NewJobs(s, redlock).Add("report", "@daily", nil, fn)),
			"Open":              errorOf(gocronlock.NewJobs(s, nil).Add("report", "@daily", nil, fn)),
		} {
			if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), want) {
				f.Errorf("Add = %v, want ErrInvalid with %q", err, want)
			}
		}
		if n := len(s.Jobs()); n != 0 {
			f.Errorf("%d jobs were added", n)
		}
	})
}

func TestTickThatTheConcurrencyLimitCostsIsLogged(t *testing.T) {
	withFleet(t, func(f *fleet) {
		h := f.host(gocronlock.JobOptions{}, gocron.WithLimitConcurrentJobs(1, gocron.LimitModeWait))
		h.add("report", "*/10 * * * * *", f.takes(0))
		h.add("slow", "15 * * * * *", f.takes(20*time.Second))
		f.runUntil(45 * time.Second)
		f.wantStarts(10, 15, 35, 40)
		if got := f.logged.all(); len(got) != 1 || !strings.Contains(got[0].Error(), "no run for tick 2000-01-01T00:00:20Z") {
			f.Errorf("got the log %q, want the missed tick", got)
		}
	})
}

func TestNameIsRefusedUntilItsJobIsRemoved(t *testing.T) {
	withFleet(t, func(f *fleet) {
		s := f.newScheduler()
		jobs := gocronlock.NewJobs(s, f.lab.Client(nil).Client)
		first, err := jobs.Add("report", "@daily", nil, f.takes(0))
		f.check(err)
		if _, err := jobs.Add("report", "@daily", nil, f.takes(0)); !errors.Is(err, holdfast.ErrInvalid) {
			f.Errorf("the second Add = %v, want ErrInvalid", err)
		}
		f.check(s.RemoveJob(first.ID()))
		_, err = jobs.Add("report", "@hourly", nil, f.takes(0))
		f.check(err)
	})
}
