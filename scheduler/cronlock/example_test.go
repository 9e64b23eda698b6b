package cronlock_test

import (
	"context"
	"fmt"
	"log"

	"github.com/robfig/cron/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/scheduler/cronlock"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func sendReport(ctx context.Context, lease *holdfast.Lease) error {
	fmt.Println("sending the report with token", lease.Token())
	return ctx.Err()
}

func Example() {
	locks, err := memstore.New(nil, nil) // several machines need a store that they share
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.Background())

	c := cron.New(cron.WithChain(cron.Recover(cron.DefaultLogger)))
	jobs := cronlock.NewJobs(c, locks)
	_, err = jobs.Add("invoices", "@daily", &cronlock.JobOptions{Attempts: 2}, func(ctx context.Context, run *holdfast.Run) error {
		fmt.Println("sending the invoices of", run.Tick())
		return ctx.Err()
	})
	if err != nil {
		log.Fatal(err)
	}
	c.Start()
	defer jobs.Stop()
}

func ExampleFunc() {
	locks, err := memstore.New(nil, nil) // several machines need a store that they share
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.Background())
	cleanUp := func() { fmt.Println("cleaning up") }

	c := cron.New(cron.WithChain(cron.Recover(cron.DefaultLogger)))
	if _, err := c.AddJob("0 * * * *", cronlock.Func(locks, "report", nil, sendReport)); err != nil {
		log.Fatal(err)
	}
	if _, err := c.AddJob("@daily", cronlock.Wrap(locks, "clean-up", nil, cron.FuncJob(cleanUp))); err != nil {
		log.Fatal(err)
	}
	c.Start()
	defer func() { <-c.Stop().Done() }()
}
