package cronlock_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/scheduler/cronlock"
)

// A site is a set of schedulers on one store, and their logger. Its clock starts on a full minute.
type site struct {
	t     *testing.T
	lab   *holdfasttest.Lab
	began time.Time

	mu     sync.Mutex
	starts []int // in seconds
	tokens []int64
	skips  int
	reason string // of the last skip
	errs   []error
}

func onSite(t *testing.T, test func(*testing.T, *site)) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t, lab: holdfasttest.New(), began: time.Now()}
		defer s.lab.Close()
		test(t, s)
	})
}

func (s *site) update(fn func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	fn()
}

func (s *site) Info(_ string, attrs ...any) {
	s.update(func() { s.skips, s.reason = s.skips+1, fmt.Sprint(attrs...) })
}

func (s *site) Error(err error, _ string, _ ...any) {
	s.update(func() { s.errs = append(s.errs, err) })
}

// lagging is a schedule on a machine with a slow clock.
type lagging struct {
	cron.Schedule
	lag time.Duration
}

func (l lagging) Next(t time.Time) time.Time { return l.Schedule.Next(t.Add(-l.lag)).Add(l.lag) }

func (s *site) start(spec string, lag time.Duration, job cron.Job) *cron.Cron {
	schedule, err := cron.NewParser(cron.SecondOptional | cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow | cron.Descriptor).Parse(spec)
	if err != nil {
		s.t.Fatal(err)
	}
	cronlock.SetSkew(job, -lag)
	c := cron.New(cron.WithLocation(time.UTC), cron.WithChain(cron.Recover(s)))
	c.Schedule(lagging{schedule, lag}, job)
	c.Start()
	s.t.Cleanup(func() { <-c.Stop().Done() })
	return c
}

// job returns a job with its own client, which takes d unless it is canceled.
func (s *site) job(o cronlock.Options, d time.Duration) (cron.Job, *holdfasttest.Client) {
	c := s.lab.Client(nil)
	o.Logger = s
	return cronlock.Func(c.Client, "report", &o, func(ctx context.Context, lease *holdfast.Lease) error {
		s.recordStart(lease)
		ctx, cancel := context.WithTimeout(ctx, d)
		defer cancel()
		if <-ctx.Done(); ctx.Err() == context.Canceled {
			return ctx.Err()
		}
		return nil
	}), c
}

func (s *site) recordStart(lease *holdfast.Lease) {
	s.update(func() {
		s.starts, s.tokens = append(s.starts, int(time.Since(s.began).Seconds())), append(s.tokens, lease.Token())
	})
}

// expect checks all that has happened until the given second.
func (s *site) expect(second int, starts []int, errs ...error) {
	s.t.Helper()
	synctest.Sleep(time.Until(s.began.Add(time.Duration(second) * time.Second)))
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(s.starts, starts) || !slices.EqualFunc(s.errs, errs, errors.Is) {
		s.t.Errorf("runs at %v with errors %q, want %v with %q", s.starts, s.errs, starts, errs)
	}
	if !slices.IsSorted(s.tokens) || len(slices.Compact(slices.Clone(s.tokens))) != len(s.tokens) {
		s.t.Errorf("tokens %v do not grow", s.tokens)
	}
}

func TestSchedules(t *testing.T) {
	for _, c := range []struct {
		name, spec string
		lag, takes time.Duration
		options    cronlock.Options
		starts     []int
	}{
		{name: "equal clocks", spec: "* * * * *", starts: []int{60, 120, 180}},
		{name: "slow clocks", spec: "1-9 * * * *", lag: 14 * time.Second, starts: []int{60, 120, 180}},
		{name: "each second", spec: "10-14 1 * * * *", lag: 1300 * time.Millisecond, starts: []int{70, 71, 72, 73, 74}},
		{name: "irregular", spec: "1,2,59 1,2 * * * *", lag: 700 * time.Millisecond, starts: []int{61, 62, 119, 121, 122, 179}},
		{name: "long job", spec: "1-9 * * * *", lag: time.Second, takes: 130 * time.Second, starts: []int{60, 240}},
		{name: "unaligned", spec: "@every 1m", lag: 300 * time.Millisecond, options: cronlock.Options{AtLeast: 90 * time.Second}, starts: []int{59, 179}},
	} {
		t.Run(c.name, func(t *testing.T) {
			onSite(t, func(t *testing.T, s *site) {
				for i := range 3 {
					job, _ := s.job(c.options, c.takes)
					s.start(c.spec, time.Duration(i)*c.lag, job)
				}
				s.expect(c.starts[len(c.starts)-1]+30, c.starts)
				s.update(func() {
					if s.skips < 2*len(c.starts) {
						t.Errorf("only %d skips were logged", s.skips)
					}
				})
			})
		})
	}
}

func TestFailover(t *testing.T) {
	onSite(t, func(_ *testing.T, s *site) {
		job, c := s.job(cronlock.Options{TTL: 10 * time.Second}, time.Hour)
		s.start("* * * * *", 0, job)
		job, _ = s.job(cronlock.Options{}, 0)
		s.start("1-9 * * * *", time.Second, job)
		s.expect(65, []int{60})
		c.Partition()
		s.expect(75, []int{60}, holdfast.ErrLost)
		s.expect(130, []int{60, 121}, holdfast.ErrLost, holdfast.ErrUnavailable)
	})
}

func TestOutage(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		job, _ := s.job(cronlock.Options{}, 0)
		s.start("* * * * *", 0, job)
		s.lab.Freeze()
		s.expect(70, nil, holdfast.ErrUnavailable)
		s.lab.Thaw()
		s.expect(130, []int{120}, holdfast.ErrUnavailable)
		if s.skips != 0 {
			t.Error("the outage was logged as a skip")
		}
	})
}

func TestMaxHold(t *testing.T) {
	onSite(t, func(_ *testing.T, s *site) {
		job, _ := s.job(cronlock.Options{MaxHold: 5 * time.Second}, time.Hour)
		s.start("* * * * *", 0, job)
		s.expect(66, []int{60}, holdfast.ErrMaxHold)
	})
}

func (s *site) expectFree() {
	s.t.Helper()
	if _, err := s.lab.Client(nil).Mutex("report", nil).TryLock(s.t.Context()); err != nil {
		s.t.Error(err)
	}
}

func TestClosingTheClientStopsTheJob(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		job, c := s.job(cronlock.Options{}, time.Hour)
		scheduler := s.start("* * * * *", 0, job)
		s.expect(65, []int{60})
		scheduler.Stop()
		if err := c.Close(t.Context()); err != nil {
			t.Error(err)
		}
		s.expect(66, []int{60}, holdfast.ErrClosed)
		s.expectFree()
	})
}

func TestFailingJobs(t *testing.T) {
	bug := errors.New("bug")
	onSite(t, func(_ *testing.T, s *site) {
		c, o := s.lab.Client(nil).Client, &cronlock.Options{Logger: s}
		s.start("1 * * * * *", 0, cronlock.Wrap(c, "report", o, cron.FuncJob(func() { panic(bug) })))
		s.start("2 * * * * *", 0, cronlock.Func(c, "other", o, func(context.Context, *holdfast.Lease) error { return bug }))
		s.start("3 * * * * *", 0, cronlock.Wrap(nil, "report", o, cron.FuncJob(func() {})))
		s.expect(5, nil, bug, bug, holdfast.ErrInvalid)
		s.expectFree()
	})
}

// The tick's claim is released after the job's lock was granted.
func TestJobDoesNotStartWithAnEndedLease(t *testing.T) {
	onSite(t, func(_ *testing.T, s *site) {
		job, c := s.job(cronlock.Options{MaxHold: time.Second / 2}, 0)
		c.Delay(time.Second)
		job.Run()
		s.expect(10, nil, holdfast.ErrMaxHold)
	})
}
