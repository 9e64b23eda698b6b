package demo

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
)

// A team is a set of workers that use the same locks.
type team struct {
	workers  []worker
	pause    time.Duration // between two jobs of a worker
	together bool          // The workers start their jobs at the same time.
}

type worker struct {
	label string
	job   job
}

type job func(context.Context, *holdfast.Client) error

var teams = []team{
	{workers: replicas("billing", 4, mutex("invoices:numbering", 8*time.Second)), pause: 2 * time.Second},
	{workers: []worker{{"nightly-backup", mutex("db:backup", time.Hour)}}, pause: 10 * time.Second},
	{workers: []worker{{"schema-update", impatient("db:backup", 3*time.Second)}}, pause: 5 * time.Second},
	{workers: replicas("storefront", 3, read("catalog", 10*time.Second)), pause: 2 * time.Second},
	{workers: []worker{{"catalog-import", write("catalog", 5*time.Second)}}, pause: 25 * time.Second},
	{workers: replicas("encoder", 5, permit("video:encoders", 3, 15*time.Second)), pause: 2 * time.Second},
	{workers: []worker{{"scheduler-1", lead("scheduler", "scheduler-1.example:8080")}, {"scheduler-2", lead("scheduler", "scheduler-2.example:8080")}}, pause: 5 * time.Second},

	// A healthy, a failing and an overdue job.
	{workers: replicas("cron", 2, scheduled("prices:refresh", "*/10 * * * * *", work(2*time.Second))), pause: 100 * time.Millisecond},
	{workers: []worker{{"cron-3", scheduled("orders:export", "*/15 * * * * *", failing(2*time.Second, "the warehouse refused the upload"))}}, pause: 100 * time.Millisecond},
	{workers: []worker{{"cron-4", abandoned(scheduled("carts:expire", "*/5 * * * * *", work(100*time.Millisecond)))}}, pause: time.Second},

	// These deadlock. When one is revoked, the others finish, and all start again after the pause.
	{workers: []worker{
		{"checkout", nested("order:1042", "stock:blue-mug")},
		{"restock", nested("stock:blue-mug", "ledger:main")},
		{"refunds", nested("ledger:main", "order:1042")},
	}, pause: 20 * time.Second, together: true},
}

// replicas returns n workers with the same job.
func replicas(service string, n int, j job) (workers []worker) {
	for i := range n {
		workers = append(workers, worker{fmt.Sprintf("%s-%d", service, i+1), j})
	}
	return workers
}

// work returns a function that takes about d, and stops when its lease ends.
func work(d time.Duration) func(context.Context, *holdfast.Lease) error {
	return func(ctx context.Context, _ *holdfast.Lease) error { return spend(ctx, d) }
}

func mutex(name string, d time.Duration) job {
	return func(ctx context.Context, c *holdfast.Client) error {
		return c.Mutex(name, &holdfast.MutexOptions{Fair: true}).Do(ctx, work(d))
	}
}

// impatient gives up after a short wait.
func impatient(name string, wait time.Duration) job {
	return func(ctx context.Context, c *holdfast.Client) error {
		return c.Mutex(name, &holdfast.MutexOptions{Wait: wait}).Do(ctx, work(time.Second))
	}
}

func read(name string, d time.Duration) job {
	return func(ctx context.Context, c *holdfast.Client) error { return c.RWMutex(name, nil).RDo(ctx, work(d)) }
}

func write(name string, d time.Duration) job {
	return func(ctx context.Context, c *holdfast.Client) error { return c.RWMutex(name, nil).Do(ctx, work(d)) }
}

func permit(name string, limit int, d time.Duration) job {
	return func(ctx context.Context, c *holdfast.Client) error {
		return c.Semaphore(name, limit, nil).Do(ctx, 1, work(d))
	}
}

func lead(name, address string) job {
	return func(ctx context.Context, c *holdfast.Client) error {
		return c.Election(name, nil).Do(ctx, address, work(time.Hour))
	}
}

// nested holds one lock, and a moment later asks for another.
func nested(outer, inner string) job {
	return func(ctx context.Context, c *holdfast.Client) error {
		return c.Do(ctx, outer, func(ctx context.Context, _ *holdfast.Lease) error {
			if err := spend(ctx, time.Second); err != nil {
				return err
			}
			return c.Do(ctx, inner, work(2*time.Second))
		})
	}
}
