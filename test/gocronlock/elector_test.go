package gocronlock_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/go-co-op/gocron/v2"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/scheduler/gocronlock"
)

// candidate starts a scheduler that runs fn every minute while it leads.
func (f *fleet) candidate(fn func(context.Context, *holdfast.Lease) error, more ...gocron.JobOption) (*gocronlock.Elector, *holdfasttest.Client) {
	c := f.lab.Client(nil)
	ctx, cancel := context.WithCancel(f.Context())
	defer cancel() // must not end the campaign
	e, err := gocronlock.NewElector(ctx, c.Client, "jobs", &gocronlock.ElectorOptions{Value: "here", Logger: f.logger()})
	f.check(err)
	f.Cleanup(func() { _ = e.Close() })
	f.schedule(gocron.WithDistributedElector(e), everyMinute(), e.Task(fn), more...)
	return e, c
}

func (f *fleet) wantState(e *gocronlock.Elector, want error) {
	f.Helper()
	err := e.IsLeader(f.Context())
	if !errors.Is(err, want) || want != holdfast.ErrHeld && errors.Is(err, holdfast.ErrHeld) {
		f.Fatalf("IsLeader: %v, want %v", err, want)
	}
}

func TestElectorRunsJobsOnTheLeader(t *testing.T) {
	withFleet(t, func(f *fleet) {
		now := gocron.WithStartAt(gocron.WithStartImmediately())
		a, c := f.candidate(f.work(0, 0), now)
		b, _ := f.candidate(f.work(1, 0), now)
		f.runUntil(130 * time.Second)
		leader, err := c.Election("jobs", nil).Leader(f.Context())
		if err != nil || leader.Value != "here" {
			f.Fatalf("Leader: %v, %v", leader, err)
		}
		for _, r := range f.wantStarts(0, 60, 120) {
			if r.machine != 0 || r.token != leader.Token {
				f.Errorf("run %v under leader %v", r, leader)
			}
		}
		f.lab.Freeze() // IsLeader needs no store
		f.wantState(a, nil)
		f.wantState(b, holdfast.ErrHeld)
		f.lab.Thaw()
		f.wantErrors("log", &f.logged)
	})
}

func TestElectorFailover(t *testing.T) {
	withFleet(t, func(f *fleet) {
		a, c := f.candidate(f.work(0, time.Hour))
		b, _ := f.candidate(f.work(1, 0))
		f.runUntil(65 * time.Second)
		c.Partition()
		for ; b.IsLeader(f.Context()) != nil; time.Sleep(100 * time.Millisecond) {
			if time.Since(f.start) > 96*time.Second {
				f.Fatal("no new leader after one TTL")
			}
		}
		if a.IsLeader(f.Context()) == nil {
			f.Fatal("two leaders")
		}
		f.wantErrors("job", &f.jobErrors, holdfast.ErrLost)
		f.wantErrors("log", &f.logged, holdfast.ErrLost)
		c.Heal()
		f.runUntil(130 * time.Second)
		f.wantState(a, holdfast.ErrHeld)
		f.check(b.Close())
		f.runUntil(190 * time.Second)
		runs := f.wantStarts(60, 120, 180)
		if runs[1].machine != 1 || runs[2].machine != 0 || runs[1].token <= runs[0].token || runs[2].token <= runs[1].token {
			f.Errorf("runs: %v", runs)
		}
	})
}

func TestElectorOutage(t *testing.T) {
	withFleet(t, func(f *fleet) {
		a, _ := f.candidate(f.work(0, 0))
		b, _ := f.candidate(f.work(1, 0))
		f.runUntil(65 * time.Second)
		f.lab.Freeze()
		late, _ := f.candidate(f.work(2, 0))
		f.runUntil(200 * time.Second)
		for _, e := range []*gocronlock.Elector{b, late} {
			f.wantState(e, holdfast.ErrUnavailable)
		}
		if a.IsLeader(f.Context()) == nil {
			f.Error("still the leader")
		}
		if logged := f.logged.all(); len(logged) != 3 {
			f.Errorf("logged %q, want one error from each machine", logged)
		}
		f.lab.Thaw()
		f.runUntil(310 * time.Second)
		f.wantStarts(60, 240, 300)
	})
}

func TestElectorCampaignsAfterRevocation(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.candidate(f.work(0, time.Hour))
		f.runUntil(65 * time.Second)
		f.lab.Revoke("jobs")
		f.runUntil(125 * time.Second)
		f.wantErrors("job", &f.jobErrors, holdfast.ErrRevoked)
		f.wantStarts(60, 120)
	})
}

func TestElectorCloseGivesTasksTimeToStop(t *testing.T) {
	for stopping, want := range map[time.Duration]time.Duration{time.Second: time.Second, 8 * time.Second: 3 * time.Second} {
		withFleet(t, func(f *fleet) {
			a, _ := f.candidate(func(ctx context.Context, _ *holdfast.Lease) error {
				<-ctx.Done()
				time.Sleep(stopping)
				return context.Cause(ctx)
			})
			b, _ := f.candidate(f.work(1, 0))
			f.runUntil(65 * time.Second)
			go a.Close()
			f.runUntil(65*time.Second + want - 1)
			f.wantState(a, holdfast.ErrClosed)
			f.wantState(b, holdfast.ErrHeld)
			f.runUntil(65*time.Second + want + 100*time.Millisecond)
			f.wantState(b, nil)
			f.check(a.Close())
			f.runUntil(80 * time.Second)
			f.wantErrors("job", &f.jobErrors, holdfast.ErrClosed)
			f.wantErrors("log", &f.logged)
		})
	}
}

func TestElectorCloseReportsFailedRelease(t *testing.T) {
	withFleet(t, func(f *fleet) {
		e, c := f.candidate(f.work(0, 0))
		c.Partition()
		if err := e.Close(); !errors.Is(err, holdfast.ErrUnavailable) {
			f.Errorf("Close: %v", err)
		}
	})
}

func TestElectorStopsWithItsClient(t *testing.T) {
	withFleet(t, func(f *fleet) {
		a, leader := f.candidate(f.work(0, 0))
		b, follower := f.candidate(f.work(1, 0))
		f.check(follower.Close(f.Context()))
		f.check(leader.Close(f.Context()))
		f.runUntil(time.Second)
		f.wantState(a, holdfast.ErrClosed)
		f.wantState(b, holdfast.ErrClosed)
		_, err := f.lab.Client(nil).Mutex("jobs", nil).TryLock(f.Context())
		f.check(err)
	})
}

func TestNewElectorErrors(t *testing.T) {
	withFleet(t, func(f *fleet) {
		c := f.lab.Client(nil)
		_, err := c.Semaphore("gpus", 2, nil).Acquire(f.Context(), 1)
		f.check(err)
		canceled, cancel := context.WithCancel(f.Context())
		cancel()
		var errs list[error]
		try := func(ctx context.Context, locks *holdfast.Client, name string) {
			_, err := gocronlock.NewElector(ctx, locks, name, nil)
			errs.add(err)
		}
		try(f.Context(), c.Client, "")
		try(f.Context(), nil, "jobs")
		try(f.Context(), c.Client, "gpus")
		try(canceled, c.Client, "jobs")
		f.wantErrors("NewElector", &errs, holdfast.ErrInvalid, holdfast.ErrInvalid, holdfast.ErrKind, context.Canceled)
	})
}
