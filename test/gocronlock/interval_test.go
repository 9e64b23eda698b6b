package gocronlock_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/go-co-op/gocron/v2"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/scheduler/gocronlock"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// lagging starts a scheduler with a default Locker, whose clock is behind by lag.
func (f *fleet) lagging(lag time.Duration, when gocron.JobDefinition, more ...gocron.JobOption) gocron.Scheduler {
	l, _ := f.locker(gocronlock.LockerOptions{})
	setSkew(l, -lag)
	return f.schedule(gocron.WithDistributedLocker(l), when, l.Task("report", f.work(0, 0)), more...)
}

// wantGaps checks the times between the runs, of which a few may be short when another machine takes over.
func (f *fleet) wantGaps(shortest, longest time.Duration, handovers int) {
	f.Helper()
	runs := f.runs.all()
	for i := 1; i < len(runs); i++ {
		gap := runs[i].at - runs[i-1].at
		if gap < shortest {
			handovers--
		}
		if gap > longest || handovers < 0 {
			f.Fatalf("run %d follows after %v, want %v to %v: %v", i, gap, shortest, longest, runs)
		}
	}
	if len(runs) < 10 {
		f.Fatalf("only %d runs", len(runs))
	}
}

func TestLockerRunsAnIntervalOnceAmongAllMachines(t *testing.T) {
	const ms = time.Millisecond
	for _, interval := range []time.Duration{300 * ms, 1500 * ms, 3 * time.Second, time.Minute, time.Hour} {
		for _, c := range []struct{ stagger, lag time.Duration }{{interval / 3, 0}, {interval / 7, 40 * ms}, {interval * 3 / 4, -2 * time.Second}} {
			t.Run(fmt.Sprint(interval, c), func(t *testing.T) {
				withFleet(t, func(f *fleet) {
					for i := range 3 {
						f.lagging(time.Duration(i)*c.lag, gocron.DurationJob(interval))
						time.Sleep(c.stagger)
					}
					f.runUntil(20 * interval)
					if c.lag < 0 { // The machine with the fastest clock takes over.
						f.wantGaps(interval, 2*interval, 2)
					} else {
						f.wantGaps(interval, interval, 0)
					}
					f.wantErrors("log", &f.logged)
				})
			})
		}
	}
}

func TestLockerKeepsARandomIntervalWithinItsLimits(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for range 3 {
			f.lagging(0, gocron.DurationRandomJob(10*time.Second, 15*time.Second))
			time.Sleep(3 * time.Second)
		}
		f.runUntil(5 * time.Minute)
		f.wantGaps(9*time.Second, 15*time.Second, 2)
	})
}

func TestLockerRunsEverySecondDayOnceAmongAllMachines(t *testing.T) {
	const day = 24 * time.Hour
	withFleet(t, func(f *fleet) {
		for range 2 {
			f.lagging(0, gocron.DailyJob(2, gocron.NewAtTimes(gocron.NewAtTime(3, 0, 0))))
			time.Sleep(day)
		}
		f.runUntil(24 * day)
		f.wantGaps(2*day, 2*day, 2) // The second machine's first tick comes within its first day.
	})
}

func TestLockerKeepsAllTicksOfAnUnevenSchedule(t *testing.T) {
	seconds := []int{5, 6, 8, 50, 65, 66, 68, 110}
	for _, lags := range [][2]time.Duration{{0, 0}, {0, 700 * time.Millisecond}, {700 * time.Millisecond, 0}} {
		for _, handover := range []time.Duration{5800 * time.Millisecond, 7 * time.Second, 30 * time.Second, 64 * time.Second} {
			t.Run(fmt.Sprint(lags, handover), func(t *testing.T) {
				withFleet(t, func(f *fleet) {
					start := func(lag time.Duration) gocron.Scheduler {
						var times []time.Time
						for _, second := range seconds {
							if at := f.start.Add(lag + time.Duration(second)*time.Second); at.After(time.Now()) {
								times = append(times, at)
							}
						}
						return f.lagging(lag, gocron.OneTimeJob(gocron.OneTimeJobStartDateTimes(times...)))
					}
					first := start(lags[0])
					f.runUntil(handover - 2*time.Second)
					second := start(lags[1])
					f.runUntil(handover)
					f.check(first.Shutdown())
					f.runUntil(100 * time.Second)
					f.check(second.Shutdown())
					start(lags[0])
					f.runUntil(2 * time.Minute)
					f.wantStarts(seconds...)
				})
			})
		}
	}
}

func TestLockerRepeatsNoTickThatAConcurrencyLimitDelays(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for range 3 {
			l, _ := f.locker(gocronlock.LockerOptions{})
			s := f.newScheduler(gocron.WithDistributedLocker(l), gocron.WithLimitConcurrentJobs(1, gocron.LimitModeWait))
			for _, name := range []string{"a", "b", "c"} {
				_, err := s.NewJob(everyMinute(), l.Task(name, f.work(0, 1500*time.Millisecond)), gocron.WithName(name))
				f.check(err)
			}
			s.Start()
		}
		f.runUntil(200 * time.Second)
		if runs := f.runs.all(); len(runs) != 9 {
			f.Errorf("got the runs %v, want three of each job", runs)
		}
	})
}

func TestEveryFormObeysAPause(t *testing.T) {
	for name, start := range map[string]func(f *fleet, log *slog.Logger){
		"Locker": func(f *fleet, log *slog.Logger) {
			l := gocronlock.NewLocker(f.lab.Client(nil).Client, &gocronlock.LockerOptions{Logger: log})
			f.schedule(gocron.WithDistributedLocker(l), gocron.DurationJob(time.Minute), l.Task("report", f.work(0, 0)))
		},
		"Jobs": func(f *fleet, log *slog.Logger) {
			h := f.host(gocronlock.JobOptions{})
			h.options.Logger = log
			h.add("report", "* * * * *", f.takes(0))
		},
		"Jobs with an elector": func(f *fleet, log *slog.Logger) {
			h := f.host(gocronlock.JobOptions{}, gocron.WithDistributedElector(alwaysLeader{}))
			h.options.Logger = log
			h.add("report", "* * * * *", f.takes(0))
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(f *fleet) {
				var log strings.Builder
				start(f, slog.New(slog.NewTextHandler(&log, nil)))
				f.runUntil(70 * time.Second)
				job := admin.Of(f.lab.Client(nil).Client).Job("report")
				f.check(job.Pause(f.Context()))
				f.runUntil(190 * time.Second)
				f.check(job.Resume(f.Context(), holdfast.Tick{}))
				f.runUntil(250 * time.Second)
				f.wantStarts(60, 240)
				f.wantOutcomes(holdfast.RunSucceeded, holdfast.RunSucceeded)
				if got := log.String(); strings.Count(got, "was paused") != 2 || strings.Count(got, "\n") != 2 {
					f.Errorf("the log is %q, want only two skips", got)
				}
			})
		})
	}
}

func TestLockerIgnoresAPauseThatItMayNotRead(t *testing.T) {
	withFleet(t, func(f *fleet) {
		net := drivertest.NewFaulty(memstore.NewServer().Store())
		locks, err := holdfast.New(net, nil)
		f.check(err)
		defer locks.Close(f.Context())
		f.check(admin.Of(locks).Job("report").Pause(f.Context()))
		net.Plan(func(call drivertest.Call) drivertest.Fault {
			return drivertest.Fault{LoseRequest: strings.HasPrefix(call.Name, record.JobPrefix), Err: driver.ErrRefused}
		})
		lock, err := gocronlock.NewLocker(locks, nil).Lock(f.Context(), "report")
		f.check(err)
		f.check(lock.Unlock(f.Context()))
	})
}

func TestPlainTaskIsOnRecordWithoutAnOutcome(t *testing.T) {
	withFleet(t, func(f *fleet) {
		l, _ := f.locker(gocronlock.LockerOptions{})
		f.schedule(gocron.WithDistributedLocker(l), everyMinute(), gocron.NewTask(func() {}))
		f.runUntil(130 * time.Second)
		f.wantOutcomes(holdfast.RunStarted, holdfast.RunStarted)
	})
}
