package gocronlock_test

import (
	"context"
	"log"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-co-op/gocron/v2"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/scheduler/gocronlock"
)

// This file runs the Go blocks of docs/guides/schedulers.md.

// onThreeMachines calls machine with three clients at once, and waits for the calls.
func (f *fleet) onThreeMachines(machine func(*holdfast.Client)) {
	var machines sync.WaitGroup
	for range 3 {
		machines.Go(func() { machine(f.lab.Client(nil).Client) })
	}
	machines.Wait()
}

func TestGuideRunsEachTickOnce(t *testing.T) {
	withFleet(t, func(f *fleet) {
		var reports atomic.Int32
		sendReport := func(context.Context, int64) error { reports.Add(1); return nil }
		f.onThreeMachines(func(locks *holdfast.Client) {
			s, err := gocron.NewScheduler()
			if err != nil {
				log.Fatal(err)
			}
			defer s.Shutdown()
			jobs := gocronlock.NewJobs(s, locks)
			_, err = jobs.Add("report", "0 * * * *", nil, func(ctx context.Context, run *holdfast.Run) error {
				return sendReport(ctx, run.Token()) // ctx is canceled if the lock is lost
			})
			if err != nil {
				log.Fatal(err)
			}
			s.Start()

			time.Sleep(2*time.Hour + time.Minute)
		})
		if n := reports.Load(); n != 2 {
			f.Errorf("%d reports were sent in two hours, want 2", n)
		}
	})
}

func TestGuideElectorRunsOneJobAtATime(t *testing.T) {
	withFleet(t, func(f *fleet) {
		ctx := f.Context()
		f.onThreeMachines(func(locks *holdfast.Client) {
			elector, err := gocronlock.NewElector(ctx, locks, "scheduler", nil)
			if err != nil {
				log.Fatal(err)
			}
			defer elector.Close() // resigns, after the scheduler has stopped
			s, err := gocron.NewScheduler(
				gocron.WithDistributedElector(elector),
				gocron.WithGlobalJobOptions(gocron.WithSingletonMode(gocron.LimitModeReschedule)),
			)
			if err != nil {
				log.Fatal(err)
			}
			defer s.Shutdown()
			if _, err := s.NewJob(everyMinute(), elector.Task(f.work(0, 90*time.Second))); err != nil {
				log.Fatal(err)
			}
			s.Start()
			time.Sleep(280 * time.Second)
		})
		f.wantStarts(60, 180)
	})
}
