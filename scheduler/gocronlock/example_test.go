package gocronlock_test

import (
	"context"
	"fmt"
	"log"

	"github.com/go-co-op/gocron/v2"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/scheduler/gocronlock"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func Example() {
	locks, err := memstore.New(nil, nil) // several machines need a store that they share
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.Background())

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
}

func ExampleLocker() {
	locks, err := memstore.New(nil, nil) // several machines need a store that they share
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.Background())

	locker := gocronlock.NewLocker(locks, nil)
	s, err := gocron.NewScheduler(gocron.WithDistributedLocker(locker))
	if err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown()
	task := locker.Task("report", func(ctx context.Context, lease *holdfast.Lease) error {
		return sendReport(ctx, lease.Token()) // ctx is canceled if the lock is lost
	})
	if _, err := s.NewJob(gocron.CronJob("0 * * * *", false), task, gocron.WithName("report")); err != nil {
		log.Fatal(err)
	}
	s.Start()
}

func ExampleElector() {
	ctx := context.Background()
	locks, err := memstore.New(nil, nil) // several machines need a store that they share
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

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

	task := elector.Task(func(ctx context.Context, lease *holdfast.Lease) error {
		return sendReport(ctx, lease.Token()) // ctx is canceled if the leader is deposed
	})
	if _, err := s.NewJob(gocron.CronJob("0 * * * *", false), task, gocron.WithName("report")); err != nil {
		log.Fatal(err)
	}
	s.Start()
}

func sendReport(ctx context.Context, token int64) error {
	fmt.Println("sending the report with token", token)
	return ctx.Err()
}
