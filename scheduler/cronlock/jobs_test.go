package cronlock_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/scheduler/cronlock"
)

// A host is a running scheduler with its own client.
type host struct {
	*cronlock.Jobs
	cron   *cron.Cron
	client *holdfasttest.Client
}

// host starts a scheduler whose job "report" records its start and then calls fn.
func (s *site) host(spec string, o cronlock.JobOptions, fn func() error, options ...cron.Option) host {
	h := host{client: s.lab.Client(nil), cron: cron.New(append([]cron.Option{cron.WithLocation(time.UTC)}, options...)...)}
	h.Jobs, o.Logger = cronlock.NewJobs(h.cron, h.client.Client), s
	if _, err := h.Add("report", spec, &o, func(_ context.Context, r *holdfast.Run) error {
		s.recordStart(r.Lease)
		return fn()
	}); err != nil {
		s.t.Fatal(err)
	}
	h.cron.Start()
	s.t.Cleanup(h.Stop)
	return h
}

func sleeps(d time.Duration) func() error { return func() error { time.Sleep(d); return nil } }

func late(d time.Duration) cron.Option {
	return cron.WithChain(func(j cron.Job) cron.Job { return cron.FuncJob(func() { time.Sleep(d); j.Run() }) })
}

func TestLateStartRepeatsNoTick(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		for _, delay := range []time.Duration{0, 2 * time.Second, 45 * time.Second} {
			s.host("* * * * *", cronlock.JobOptions{}, sleeps(0), late(delay))
		}
		if s.expect(170, []int{60, 120}); s.skips != 4 {
			t.Errorf("%d skips were logged, want 4", s.skips)
		}
	})
}

func TestFailedTickIsLoggedByLaterStarts(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		errJob := errors.New("the disk is full")
		for i := range time.Duration(3) {
			s.host("* * * * *", cronlock.JobOptions{Attempts: 2}, func() error { return errJob }, late(i*time.Second))
		}
		s.expect(100, []int{60, 61}, errJob, errJob, holdfast.ErrExhausted)
	})
}

func TestPanicCostsNoLaterTick(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		errBug := errors.New("a bug")
		s.host("* * * * *", cronlock.JobOptions{}, func() error { panic(errBug) }, cron.WithChain(cron.Recover(s)))
		s.expect(130, []int{60, 120}, errBug, errBug)
	})
}

func TestTickRunsAfterALongOutage(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		h := s.host("@hourly", cronlock.JobOptions{}, sleeps(0))
		s.expect(3601, []int{3600})
		h.client.Partition()
		s.expect(9000, []int{3600}, holdfast.ErrUnavailable)
		h.client.Heal()
		time.Sleep(time.Minute)
		if h.Stop(); len(s.starts) != 2 {
			t.Errorf("runs at %v, want one after the outage", s.starts)
		}
	})
}

func TestRunThatIgnoresItsLeaseDoesNotOverlapInItsProcess(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		s.host("* * * * *", cronlock.JobOptions{MaxHold: time.Minute}, sleeps(150*time.Second))
		s.expect(200, []int{60}, holdfast.ErrHeld)
		time.Sleep(20 * time.Second)
		s.update(func() {
			if !slices.Equal(s.starts, []int{60, 210}) || len(s.errs) != 3 || !errors.Is(s.errs[1], holdfast.ErrMaxHold) {
				t.Errorf("runs at %v with errors %q, want a second run at 210, after the end of the lease and a missed tick", s.starts, s.errs)
			}
		})
	})
}

func TestStopEndsAStandByAndAwaitsARun(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		running := s.host("* * * * *", cronlock.JobOptions{}, sleeps(30*time.Second))
		standing := s.host("* * * * *", cronlock.JobOptions{Attempts: 2}, sleeps(0), late(time.Second))
		s.expect(70, []int{60})
		if standing.Stop(); time.Since(s.began) != 70*time.Second {
			t.Errorf("the stand-by stopped after %v", time.Since(s.began))
		}
		if running.Stop(); time.Since(s.began) != 90*time.Second {
			t.Errorf("the run stopped after %v", time.Since(s.began))
		}
		standing.cron.Start()
		s.expect(130, []int{60, 121})
	})
}

func TestOtherZoneIsLogged(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		s.host("0 3 * * *", cronlock.JobOptions{}, sleeps(0), cron.WithLocation(time.FixedZone("East", 3600)))
		h := s.host("0 3 * * *", cronlock.JobOptions{}, sleeps(0))
		time.Sleep(4 * time.Hour)
		h.Stop()
		if len(s.errs) != 1 || !strings.Contains(s.errs[0].Error(), "=East") || !strings.Contains(s.errs[0].Error(), "=UTC") {
			t.Errorf("got %q, want one warning with both zones", s.errs)
		}
	})
}

func TestStepBeyondItsFieldIsLogged(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		s.host("*/90 * * * *", cronlock.JobOptions{}, sleeps(0)).Stop()
		if len(s.errs) != 1 || !strings.Contains(s.errs[0].Error(), "*/90 means once every hour") {
			t.Errorf("got %q, want one warning about the step", s.errs)
		}
	})
}

func TestNameIsRefusedUntilItsJobIsRemoved(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		h, fn := s.host("@daily", cronlock.JobOptions{}, sleeps(0)), func(context.Context, *holdfast.Run) error { return nil }
		if _, err := h.Add("report", "@daily", nil, fn); !errors.Is(err, holdfast.ErrInvalid) {
			t.Errorf("the second Add = %v, want ErrInvalid", err)
		}
		h.cron.Remove(h.cron.Entries()[0].ID)
		if _, err := h.Add("report", "@hourly", nil, fn); err != nil {
			t.Error(err)
		}
	})
}
