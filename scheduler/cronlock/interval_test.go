package cronlock_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/scheduler/cronlock"
)

// machine starts a scheduler with default options, whose clock is behind by lag.
func (s *site) machine(spec string, lag time.Duration) *cron.Cron {
	job, _ := s.job(cronlock.Options{}, 0)
	return s.start(spec, lag, job)
}

func (s *site) sleepUntil(seconds float64) {
	time.Sleep(time.Until(s.began.Add(time.Duration(seconds * float64(time.Second)))))
}

func TestIntervalRunsOnceAmongAllMachines(t *testing.T) {
	for _, lag := range []time.Duration{0, 200 * time.Millisecond, 5 * time.Second} {
		onSite(t, func(_ *testing.T, s *site) {
			for i := range 3 {
				s.machine("@every 3s", time.Duration(i)*lag)
				time.Sleep(time.Second)
			}
			s.expect(19, []int{3, 6, 9, 12, 15, 18})
		})
	}
}

func TestAnotherMachineTakesAnIntervalOver(t *testing.T) {
	onSite(t, func(_ *testing.T, s *site) {
		first := s.machine("@every 2m", 0)
		s.sleepUntil(60)
		s.machine("@every 2m", 0)
		s.sleepUntil(250)
		first.Stop()
		s.sleepUntil(430)
		s.machine("@every 2m", 0)
		s.expect(700, []int{120, 240, 420, 540, 660})
	})
}

func TestUnevenScheduleKeepsAllItsTicks(t *testing.T) {
	const spec = "5,6,8,50 * * * * *"
	want := []int{5, 6, 8, 50, 65, 66, 68, 110, 125, 126, 128}
	for _, lags := range [][2]time.Duration{{0, 0}, {0, 700 * time.Millisecond}, {700 * time.Millisecond, 0}} {
		for _, handover := range []float64{5.8, 7, 30, 64, 66.9} {
			t.Run(fmt.Sprint(lags, handover), func(t *testing.T) {
				onSite(t, func(_ *testing.T, s *site) {
					first := s.machine(spec, lags[0])
					s.sleepUntil(handover - 2)
					second := s.machine(spec, lags[1])
					s.sleepUntil(handover)
					first.Stop()
					s.sleepUntil(100)
					second.Stop()
					s.machine(spec, lags[0])
					s.expect(130, want)
				})
			})
		}
	}
}

func TestSlowStoreCostsNoTick(t *testing.T) {
	onSite(t, func(_ *testing.T, s *site) {
		job, c := s.job(cronlock.Options{}, 0)
		c.Delay(100 * time.Millisecond)
		slow := s.start("1-4 * * * * *", 0, job)
		s.sleepUntil(1.9)
		slow.Stop()
		s.machine("1-4 * * * * *", 0)
		s.expect(10, []int{1, 2, 3, 4})
	})
}

func TestRunByAMachineThatIsGoneCostsNoCronTick(t *testing.T) {
	onSite(t, func(_ *testing.T, s *site) {
		s.machine("1,5 * * * *", 0)
		s.sleepUntil(100)
		job, _ := s.job(cronlock.Options{}, 0)
		job.Run()
		s.expect(310, []int{60, 100, 300})
	})
}

func TestJobThatIsAddedLateKeepsItsFirstTick(t *testing.T) {
	for spec, want := range map[string][]int{"1,3,4 * * * *": {60, 180, 240}, "10/20 * * * * *": {10, 30, 50}} {
		onSite(t, func(_ *testing.T, s *site) {
			job, _ := s.job(cronlock.Options{}, 0)
			first := s.machine(spec, 0)
			s.expect(want[1]+1, want[:2])
			first.Stop()
			s.start(spec, 0, job)
			s.expect(want[2]+1, want)
		})
	}
}

func TestLateStartOfWrapRepeatsNoTick(t *testing.T) {
	onSite(t, func(_ *testing.T, s *site) {
		s.machine("* * * * *", 0)
		job, _ := s.job(cronlock.Options{}, 0)
		for i, delay := range []float64{2, 40, 1.5} {
			s.sleepUntil(float64(60*(i+1)) + delay)
			job.Run()
		}
		s.expect(230, []int{60, 120, 180})
	})
}

func TestEveryFormObeysAPause(t *testing.T) {
	for name, start := range map[string]func(s *site){
		"Func": func(s *site) { s.machine("@every 1m", 0) },
		"AtLeast": func(s *site) {
			job, _ := s.job(cronlock.Options{AtLeast: 55 * time.Second}, 0)
			s.start("* * * * *", 0, job)
		},
		"Jobs": func(s *site) { s.host("* * * * *", cronlock.JobOptions{}, sleeps(0)) },
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, func(t *testing.T, s *site) {
				start(s)
				s.expect(70, []int{60})
				operator := s.lab.Client(nil)
				_, err := admin.Of(operator.Client).Record(t.Context(), "report") // "holdfast jobs --pause" needs that
				err = errors.Join(err, admin.Of(operator.Client).Job("report").Pause(t.Context()))
				s.expect(190, []int{60})
				err = errors.Join(err, admin.Of(operator.Client).Job("report").Resume(t.Context(), holdfast.Tick{}))
				s.expect(250, []int{60, 240})
				s.update(func() {
					if err != nil || s.skips != 2 || !strings.Contains(s.reason, "was paused") {
						t.Errorf("got %v, and %d skips because %s", err, s.skips, s.reason)
					}
				})
			})
		})
	}
}

func TestFailureIsOnRecordWithoutItsText(t *testing.T) {
	secret := errors.New("https://hooks/hunter2")
	for name, start := range map[string]func(s *site){
		"Func": func(s *site) {
			fail := func(context.Context, *holdfast.Lease) error { return secret }
			s.start("* * * * *", 0, cronlock.Func(s.lab.Client(nil).Client, "report", &cronlock.Options{Logger: s}, fail))
		},
		"Jobs": func(s *site) { s.host("* * * * *", cronlock.JobOptions{}, func() error { return secret }) },
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, func(t *testing.T, s *site) {
				start(s)
				s.sleepUntil(70)
				r, err := admin.Of(s.lab.Client(nil).Client).Record(t.Context(), "report")
				if err != nil || !r.Failed || r.LastRun.Details != "the job returned an error" {
					t.Errorf("the last run is %+v, %v", r.LastRun, err)
				}
				s.expect(71, s.starts, secret)
			})
		})
	}
}
